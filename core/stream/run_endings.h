#pragma once

#include <string>
#include <string_view>

#include "stream/client_kind.h"
#include "stream/stream_options.h"

/// How a run's end, and what keeps a reader from it, is told to clients that never reconnect. They would take any end
/// of their stream for the end of the answer. With `?ending=sdk` such a client gets a bad end as
///
///     event: error
///     data: {"type":"RUN_ERROR","code":"lost","message":"…","error":{"type":"lost","message":"…"}}
///
/// Anthropic's SDKs raise it for its name, OpenAI's for `error`, and AG-UI's for `type`. All functions: [any]
namespace sse::stream {

/// The block of an End for `?ending=sdk`. A good end is a comment, and ends no block: some SDKs parse an empty one.
[[nodiscard]] std::string sdkEndOf(std::string_view block);

/// What stands for one or more `gap` events there.
[[nodiscard]] std::string_view sdkGap();

/// The last event of a stream that ends before its run does. Empty unless it has `?ending=sdk`, or `?growing=true` and
/// is no `EventSource`.
[[nodiscard]] std::string interruptionFor(const StreamOptions& options, ClientKind kind);

}  // namespace sse::stream
