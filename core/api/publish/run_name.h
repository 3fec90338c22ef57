#pragma once

#include <string>
#include <string_view>

#include "channel/runs/run.h"
#include "sse/result.h"

/// Run names. A writer can name its run with `?run=`, so that a request to end that name cannot end a different run.
/// The name is stored in the JSON object that describes the writer (channel::WriterMark::about). All functions: [any]
namespace sse::api {

/// Returns the `run` parameter of `query`, or an empty string if it is absent. Returns Code::InvalidArgument unless the
/// name has 1 to 64 characters, each a letter, a digit or one of `-_.:`.
[[nodiscard]] Result<std::string> runNameIn(std::string_view query);

/// Returns true if the newest writer of `run` gave it this name.
[[nodiscard]] bool isNamed(const channel::Run& run, std::string_view name);

}  // namespace sse::api
