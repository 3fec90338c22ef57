#pragma once

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <ctime>
#include <optional>
#include <string>
#include <string_view>

namespace sse {

/// The end of the year 9999, in seconds since 1970: credentials that end "never" end then.
inline constexpr double kLatestUnixTime = 253'402'300'799;

/// The time `seconds` after 1970, in whole milliseconds. What lies further off than the clock can say, whose
/// nanoseconds reach from 1677 to 2262, is moved near its ends. `seconds` is a number, not NaN. [any]
inline std::chrono::system_clock::time_point fromUnixTime(double seconds) {
  constexpr double kReach = 9'000'000'000;
  const double milliseconds = std::floor(std::clamp(seconds, -kReach, kReach) * 1000);
  return std::chrono::system_clock::time_point(std::chrono::milliseconds(static_cast<std::int64_t>(milliseconds)));
}

/// The time of `2027-01-31T12:00:00Z` or `2027-01-31T13:00:00.250+01:00` (RFC 3339); none for any other text. [any]
inline std::optional<std::chrono::system_clock::time_point> timeFrom(std::string_view text) {
  constexpr std::size_t kToSeconds = 19;
  std::tm parts{};
  const std::string day(text.substr(0, kToSeconds));
  const char* end = ::strptime(day.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  if (day.size() != kToSeconds || end == nullptr || *end != '\0') return std::nullopt;
  const std::tm asked = parts;
  auto seconds = static_cast<double>(::timegm(&parts));
  // The 31st of February is taken for a day of March.
  if (parts.tm_mday != asked.tm_mday || parts.tm_mon != asked.tm_mon) return std::nullopt;
  text.remove_prefix(kToSeconds);
  if (text.starts_with('.')) {
    double worth = 1;
    for (text.remove_prefix(1); !text.empty() && text[0] >= '0' && text[0] <= '9'; text.remove_prefix(1)) {
      seconds += (text[0] - '0') * (worth /= 10);
    }
  }
  if (text == "Z") return fromUnixTime(seconds);
  const std::string zone(text);
  end = zone.size() == 6 ? ::strptime(zone.c_str(), "%z", &parts) : nullptr;
  if (end == nullptr || *end != '\0') return std::nullopt;
  return fromUnixTime(seconds - static_cast<double>(parts.tm_gmtoff));
}

}  // namespace sse
