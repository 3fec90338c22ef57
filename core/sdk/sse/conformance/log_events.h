#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "sse/conformance/fake_journal.h"
#include "sse/conformance/report.h"

/// Creates and compares the events of the checks for persistent transports.
namespace sse::conformance {

using LogEvent = FakeJournal::Entry;
using LogEvents = std::vector<LogEvent>;

/// Returns a new value for EventView::idempotency: a random 16-byte key, then 8 bytes that identify the content.
std::string newIdempotencyKey();

/// An ordinary event with this data.
LogEvent eventIn(const std::string& channel, const std::string& data);

/// Returns consecutive chunks of a run. A transport may store several of them in one record (see sse/pack.h).
LogEvents chunksIn(const std::string& channel, std::size_t count);

/// An event without a body, like the one that ends a run.
LogEvent endOfRunIn(const std::string& channel);

/// Compares everything except the IDs and `idempotency`.
bool isSameEvent(const LogEvent& a, const LogEvent& b);

/// Reports the first difference between two lists, including their IDs and marks. `what` describes `expected`.
bool expectEvents(Check& check, const LogEvents& found, const LogEvents& expected, const std::string& what,
                  const std::string& advice);

}  // namespace sse::conformance
