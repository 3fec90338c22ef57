#pragma once

struct nghttp2_option;
struct nghttp2_session;
struct nghttp2_session_callbacks;

namespace sse::http {

/// Creates an nghttp2 server session whose frame buffer occupies memory only as far as it is used. Returns null if
/// there is no memory. Destroy the session with `nghttp2_session_del`. [any]
///
/// nghttp2 allocates 16 KB per session for outgoing frames. DATA payloads bypass that buffer, so only a few hundred
/// bytes of it are written. On the heap, all of it would be resident, because malloc reuses the pages of TLS buffers.
[[nodiscard]] nghttp2_session* newServerSession(const nghttp2_session_callbacks* callbacks, void* user,
                                                const nghttp2_option* options);

}  // namespace sse::http
