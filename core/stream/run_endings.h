#pragma once

#include <string>
#include <string_view>

#include "stream/client_kind.h"
#include "stream/stream_options.h"

/// Reports the end of a run, a gap or an interruption to clients that never reconnect, such as LLM SDKs. These clients
/// would otherwise treat any end of the stream as a complete response. With `?ending=sdk`, a run that ends with a
/// reason other than `done` is reported as:
///
///     event: error
///     data: {"type":"RUN_ERROR","code":"lost","message":"…","error":{"type":"lost","message":"…"}}
///
/// Anthropic's SDKs raise an error because of the event name, OpenAI's because of the `error` field, and AG-UI's
/// because of the `type` field. All functions: [any]
namespace sse::stream {

/// Rewrites the SSE text of a run's `end` event for `?ending=sdk`. With the reason `done`, the event becomes a comment
/// with no blank line after it, because some SDKs would try to parse the resulting empty event.
[[nodiscard]] std::string sdkEndOf(std::string_view block);

/// Returns the error event that replaces one or more `gap` events with `?ending=sdk`.
[[nodiscard]] std::string_view sdkGap();

/// Returns the last event for a stream that closes before its run has ended. The result is empty unless the stream has
/// `?ending=sdk`, or has `?growing=true` and its client is not an `EventSource`. It is always empty for a stream with a
/// Tap (tap.h), such as a long poll.
[[nodiscard]] std::string interruptionFor(const StreamOptions& options, ClientKind kind);

}  // namespace sse::stream
