#include "api/publish/deadline.h"

#include <charconv>
#include <string>

#include <nlohmann/json.hpp>

#include "api/json_text.h"
#include "base/clock.h"
#include "channel/expiry.h"
#include "http/response.h"

namespace sse::api {

Result<std::int64_t> parseDeadline(const http::Head& head, server::Exchange& connection) {
  constexpr std::size_t kMaxShown = 40;
  const auto count = head.count(kDeadlineHeader);
  if (count > 1) return invalid("Publish-Deadline: expected one such header, got " + std::to_string(count));
  const auto text = head.header(kDeadlineHeader);
  std::int64_t deadline_ms = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), deadline_ms);
  if (error == std::errc() && end == text.data() + text.size() && !text.starts_with('-')) {
    connection.addHeaders("Node-Time: " + std::to_string(base::unixMilliseconds()) +
                          "\r\nAccess-Control-Expose-Headers: Node-Time\r\n");
    return deadline_ms;
  }
  return invalid("Publish-Deadline: expected a Unix time in whole milliseconds, such as 1767225600000, got " +
                 jsonString(text.substr(0, kMaxShown)));
}

void rejectPastDeadline(server::Exchange& connection, std::int64_t deadline_ms) {
  // Read as milliseconds, smaller numbers are times before 1974. They are Unix times in seconds, or durations.
  constexpr std::int64_t kEarliestPlausible = 100'000'000'000;
  const auto now = base::unixMilliseconds();
  auto detail = channel::deadlineError()->text;
  if (deadline_ms < kEarliestPlausible) {
    detail = "Publish-Deadline: expected a Unix time in milliseconds, got " + std::to_string(deadline_ms) +
             ", which looks like seconds or a duration; add your timeout to the current time, " + std::to_string(now);
  }
  auto problem = nlohmann::json::parse(http::problemJson(http::kDeadlinePassed, detail));
  problem["now"] = now;
  const http::Header retry_after{"Retry-After", "1"};
  connection.respond(503, http::kProblemType, jsonText(problem), {&retry_after, 1});
}

}  // namespace sse::api
