#pragma once

#include <string>
#include <string_view>

#include "channel/values/value.h"

/// Event IDs in a stream of current values. An ID encodes a reader's cursor (channel/values/value.h) as
/// `number.clean.head-epoch`. Changes to values are numbered: the reader has every change up to `number`, it holds no
/// value that was removed up to `clean`, and `head` was the newest change on the node that it last read from. [any]
namespace sse::resume {

/// Returns the event ID for `cursor`, or an empty string if the reader has nothing yet.
[[nodiscard]] std::string valueIdOf(const channel::ValueCursor& cursor);

/// Parses an event ID. For a malformed ID, returns the cursor of a reader that has nothing yet.
[[nodiscard]] channel::ValueCursor parseValueId(std::string_view id);

}  // namespace sse::resume
