#include "stream/run_endings.h"

namespace sse::stream {
namespace {

/// `message` is a JSON string, including its quotes.
std::string errorLines(std::string_view event, std::string_view code, std::string_view message) {
  const auto rest = '"' + std::string(code) + R"(","message":)" + std::string(message);
  return "event: " + std::string(event) + "\n" + R"(data: {"type":"RUN_ERROR","code":)" + rest +
         R"(,"error":{"type":)" + rest + "}}\n";
}

/// Returns the text between `before` and `after`, or an empty view if `before` is not found.
std::string_view between(std::string_view text, std::string_view before, std::string_view after) {
  const auto at = text.find(before);
  if (at == std::string_view::npos) return {};
  text.remove_prefix(at + before.size());
  return text.substr(0, text.find(after));
}

}  // namespace

std::string sdkEndOf(std::string_view block) {
  // If a protocol plugin's edit ended the run, the text may contain another event before the `end` event.
  const auto at = block.rfind("\nevent: end\n");
  if (at == std::string_view::npos) return std::string(block);
  const std::string before(block.substr(0, at + 1));
  const std::string reason(between(block.substr(at), "\n: ended ", "\n"));
  if (reason == "done") return before + ": ended done\n";
  const std::string detail(between(block.substr(at), R"(,"detail":)", "}\n"));
  const auto message = detail.empty() ? "\"the run has ended: " + reason + '"' : detail;
  return before + errorLines("error", reason, message) + ": ended " + reason + "\n\n";
}

std::string_view sdkGap() {
  static const std::string block = errorLines("error", "gap", R"("events are missing here")") + "\n";
  return block;
}

std::string interruptionFor(const StreamOptions& options, ClientKind kind) {
  const bool reports_ending = options.sdk_ending || (options.growing && kind != ClientKind::EventSource);
  if (!reports_ending || options.tap != nullptr) return {};
  // Libraries that emulate EventSource would mistake an event named `error` for one of their own errors.
  const auto* event = options.sdk_ending ? "error" : "interrupted";
  return errorLines(event, "interrupted", R"("the stream ends before its run does; connect again")") + "\n";
}

}  // namespace sse::stream
