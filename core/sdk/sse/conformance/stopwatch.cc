#include "sse/conformance/stopwatch.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <fcntl.h>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <unistd.h>
#include <utility>

#include "sse/conformance/process.h"

namespace sse::conformance {
namespace {

constexpr int kSanitizedFactor = kSanitized ? 10 : 1;
constexpr Duration kMaxCall{50 * kSanitizedFactor};
constexpr Duration kMaxStop{1000 * kSanitizedFactor};
constexpr Duration kUnlimited = std::chrono::hours(24);

bool hasTimeLimits() {
  static const char* const setting = std::getenv("SSE_PLUGIN_CHECK_TIMING");
  static const bool is_off = setting != nullptr && std::string_view(setting) == "off";
  return !is_off;
}

/// How long a thread was ready to run and did not; 0 where the system does not tell.
std::chrono::nanoseconds waitOf(const std::string& thread_folder) {
  char text[128] = "";
  const int fd = ::open((thread_folder + "/schedstat").c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return {};
  const auto size = ::read(fd, text, sizeof(text) - 1);
  ::close(fd);
  long long ran = 0;
  long long waited = 0;
  if (size <= 0 || std::sscanf(text, "%lld %lld", &ran, &waited) != 2) return {};
  return std::chrono::nanoseconds(waited);
}

std::chrono::nanoseconds processorTime() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

/// A total that only grows: this thread's wait for a processor, and the longest wait of another thread between each two
/// calls. A short call into a client library is slow if the library's thread holds a lock and gets no processor.
/// Other threads can explain only the time in which this thread was blocked.
std::chrono::nanoseconds waitedForProcessor() {
  thread_local std::map<std::string, std::chrono::nanoseconds> waits;
  thread_local std::chrono::nanoseconds others{};
  thread_local std::chrono::nanoseconds blocked_before{};
  std::error_code ignored;
  const auto self = std::filesystem::read_symlink("/proc/thread-self", ignored).filename().string();
  auto before = std::exchange(waits, {});
  std::chrono::nanoseconds longest{};
  for (const auto& thread : threads()) {
    if (thread == self) continue;
    waits[thread] = waitOf("/proc/self/task/" + thread);
    longest = std::max(longest, waits[thread] - before[thread]);
  }
  const auto own = waitOf("/proc/thread-self");
  const auto blocked = Clock::now().time_since_epoch() - processorTime() - own;
  others += std::max(std::min(longest, blocked - std::exchange(blocked_before, blocked)), {});
  return others + own;
}

}  // namespace

Stopwatch::Stopwatch() : waited_(waitedForProcessor()), begun_(Clock::now()) {}

Duration Stopwatch::passed() const {
  const auto wall = Clock::now() - begun_;
  if (wall < kMaxCall) return std::chrono::duration_cast<Duration>(wall);
  return std::chrono::duration_cast<Duration>(wall - (waitedForProcessor() - waited_));
}

Duration slowestCall() { return hasTimeLimits() ? kMaxCall : kUnlimited; }

Duration slowestStop() { return hasTimeLimits() ? kMaxStop : kUnlimited; }

}  // namespace sse::conformance
