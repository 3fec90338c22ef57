#include "sse/conformance/stopwatch.h"

#include <atomic>
#include <chrono>
#include <ctime>
#include <doctest/doctest.h>
#include <filesystem>
#include <latch>
#include <sched.h>
#include <sys/resource.h>
#include <thread>
#include <unistd.h>

namespace {

using namespace std::chrono_literals;

void spinOn(int processor, sse::Clock::time_point until) {
  cpu_set_t only;
  CPU_ZERO(&only);
  CPU_SET(static_cast<std::size_t>(processor), &only);
  CHECK(::sched_setaffinity(0, sizeof(only), &only) == 0);
  while (sse::Clock::now() < until) {
  }
}

std::chrono::nanoseconds processorTime() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

TEST_CASE("a call is not slow because the thread that it waits for gets no processor" * doctest::test_suite("timing") *
          doctest::skip(!std::filesystem::exists("/proc/thread-self/schedstat"))) {
  const int processor = ::sched_getcpu();
  std::latch worked(1);
  std::latch measured(1);
  const sse::conformance::Stopwatch stopwatch;
  const auto until = sse::Clock::now() + 400ms;
  const std::jthread competitor([&] { spinOn(processor, until); });
  const std::jthread library([&] {
    CHECK(::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), 19) == 0);
    spinOn(processor, until);
    worked.count_down();
    measured.wait();
  });
  worked.wait();
  CHECK(stopwatch.passed() < 300ms);
  measured.count_down();
}

TEST_CASE("a call that computes is slow, however long another thread waits for a processor" *
          doctest::test_suite("timing")) {
  const int processor = ::sched_getcpu();
  std::atomic<bool> measured = false;
  const auto spin = [&] {
    while (!measured) spinOn(processor, sse::Clock::now() + 1ms);
  };
  const std::jthread competitor(spin);
  const std::jthread library(spin);
  const sse::conformance::Stopwatch stopwatch;
  const auto until = processorTime() + 1s;
  while (processorTime() < until) {
  }
  CHECK(stopwatch.passed() > 750ms);
  measured = true;
}
