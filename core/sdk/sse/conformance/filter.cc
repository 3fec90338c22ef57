#include "sse/conformance/filter.h"

#include <algorithm>
#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <sys/resource.h>
#include <thread>
#include <vector>

#include "sse/conformance/filter_cases.h"
#include "sse/conformance/instance.h"
#include "sse/conformance/stopwatch.h"
#include "sse/conformance/text.h"
#include "sse/values.h"

namespace sse::conformance {
namespace {

using FilterCases = std::vector<FilterCase>;
using Fingerprints = std::vector<std::string>;

constexpr char kOverwritten = '~';
constexpr std::string_view kOverwrittenText = "~~~~";

/// Returns nothing if the filter throws.
std::optional<FilterResult> applyFilter(Filter& filter, const FilterEvent& event) {
  try {
    return filter.check(event);
  } catch (...) {
    return std::nullopt;
  }
}

std::optional<FilterResult> applyFilter(Filter& filter, const FilterCase& event) {
  std::vector<std::string_view> channels;
  return applyFilter(filter, event.view(channels));
}

/// Returns a result's *fingerprint*: its text without digits, so that results compare equal even if they contain a
/// timestamp or a counter.
std::string fingerprintOf(const std::optional<FilterResult>& result) {
  if (!result) return "an exception";
  if (!result->accepted) return "a rejection";
  auto text = "accepted " + result->event.value_or("") + " " + result->data.value_or("");
  std::erase_if(text, [](char c) { return c >= '0' && c <= '9'; });
  return text;
}

/// Passes each test event (a *case*; see filter_cases.h) to the filter and calls `inspect` with the result. Stops when
/// the check fails.
void inspectResults(Check& check, const Subject& subject,
                    const std::function<void(const FilterCase&, const FilterResult&)>& inspect) {
  Instance instance(check, subject);
  if (!instance.run()) return;
  for (const auto& event : filterCases(subject.samples)) {
    if (const auto result = applyFilter(instance.as<Filter>(), event)) inspect(event, *result);
    if (check.failed()) return;
  }
}

void checkFilterSamples(Check& check, const Subject& subject) {
  if (subject.samples.empty())
    return check.skip("pass --event CHANNEL=DATA, or the other checks may never reach the code that accepts events");
  Instance instance(check, subject);
  if (!instance.run()) return;
  for (const auto& sample : subject.samples) {
    const auto event = caseOfSample(sample);
    const auto result = applyFilter(instance.as<Filter>(), event);
    check.expect(result && result->accepted, event.describe() + " to be accepted",
                 result ? "the rejection " + inQuotes(result->reason) : "an exception",
                 "correct the filter, its options or the sample");
  }
}

void checkFilterExceptions(Check& check, const Subject& subject) {
  Instance instance(check, subject);
  if (!instance.run()) return;
  for (const auto& event : filterCases(subject.samples)) {
    std::vector<std::string_view> channels;
    const auto thrown = thrownBy([&] { (void)instance.as<Filter>().check(event.view(channels)); });
    if (!check.expect(thrown.empty(), "no exception from check", thrown + " for " + event.describe(),
                      "reject the event, since an exception makes its publisher retry")) {
      return;
    }
  }
}

/// How often this thread has slept, or waited for a lock, a file or the network.
long voluntarySwitches() {
  rusage usage{};
  ::getrusage(RUSAGE_THREAD, &usage);
  return usage.ru_nvcsw;
}

/// A single call may be delayed by a page fault, so the check fails only if several calls in a row block or are slow.
void checkFilterBlocking(Check& check, const Subject& subject) {
  constexpr int kRepeats = 5;
  Instance instance(check, subject);
  if (!instance.run()) return;
  for (const auto& event : filterCases(subject.samples)) {
    bool waits = true;
    bool is_slow = true;
    for (int i = 0; i < kRepeats && (waits || is_slow); ++i) {
      const Stopwatch stopwatch;
      const auto switches = voluntarySwitches();
      (void)applyFilter(instance.as<Filter>(), event);
      waits = waits && voluntarySwitches() > switches;
      is_slow = is_slow && stopwatch.passed() > slowestCall();
    }
    check.expect(!waits, "check not to block", "that it sleeps or waits for " + event.describe(),
                 "load what it needs in configure, in reload or with Host::offload");
    check.expect(waits || !is_slow, "check to return within " + std::to_string(slowestCall().count()) + " ms",
                 "that it takes longer for " + event.describe(),
                 "reject large or deeply nested data before parsing it");
    if (check.failed()) return;
  }
}

void checkFilterReasons(Check& check, const Subject& subject) {
  inspectResults(check, subject, [&](const FilterCase& event, const FilterResult& result) {
    check.expect(result.accepted || !result.reason.empty(), "a reason with each rejection",
                 "none for " + event.describe(), "use FilterResult::reject, and say what the publisher must change");
  });
}

void checkFilterMayRewrite(Check& check, const Subject& subject) {
  inspectResults(check, subject, [&](const FilterCase& event, const FilterResult& result) {
    const bool changes =
        result.event.value_or(event.event) != event.event || result.data.value_or(event.data) != event.data;
    check.expect(event.may_rewrite || !result.accepted || !changes, "no change when may_rewrite is false",
                 "one for " + event.describe(), "accept such an event unchanged, or reject it with a reason");
  });
}

void checkFilterRewrites(Check& check, const Subject& subject) {
  inspectResults(check, subject, [&](const FilterCase& event, const FilterResult& result) {
    if (!result.accepted || !event.may_rewrite) return;
    check.expect(isValidUtf8(result.data.value_or("")), "rewritten data in UTF-8",
                 "invalid bytes for " + event.describe(), "cut and replace whole characters, not bytes");
    const auto name = result.event.value_or(event.event);
    if (name == event.event) return;
    const bool is_reserved = name == "gap" || name == "token-expiring" || name == kRemovalEvent;
    check.expect(isValidName(name) && !is_reserved, "a valid event name", inQuotes(name) + " for " + event.describe(),
                 "use at most 256 bytes of UTF-8 without control characters, and no reserved name");
    check.expect(event.type != FilterEvent::Type::RunEnding, "no event name for Type::RunEnding", inQuotes(name),
                 "change only its data");
  });
}

void overwriteText(FilterCase& event) {
  for (auto& channel : event.channels) std::ranges::fill(channel, kOverwritten);
  for (auto* text : {&event.client, &event.id, &event.event, &event.data, &event.identity, &event.input})
    std::ranges::fill(*text, kOverwritten);
}

/// Passes each case twice to a new instance. Returns the fingerprint of each result, plus a last element that is
/// non-empty if the plugin has logged overwritten text. With `overwrites`, an event's text is overwritten after its
/// call. The text stays allocated, so a filter that has kept a view reads wrong bytes instead of crashing.
Fingerprints runWithBuffers(Check& check, const Subject& subject, const FilterCases& cases, bool overwrites) {
  FilterCases buffers = cases;
  buffers.insert(buffers.end(), cases.begin(), cases.end());
  std::vector<std::vector<std::string_view>> channels(buffers.size());
  Instance instance(check, subject);
  Fingerprints results(buffers.size() + 1);
  if (!instance.run()) return results;
  for (std::size_t i = 0; i < buffers.size(); ++i) {
    const auto result = applyFilter(instance.as<Filter>(), buffers[i].view(channels[i]));
    results[i] = fingerprintOf(result);
    if (result && result->reason.find(kOverwrittenText) != std::string::npos) results[i] += kOverwrittenText;
    if (overwrites) overwriteText(buffers[i]);
  }
  instance.pass(Duration(60'000), Duration(10'000));
  for (const auto& line : instance.host().log().lines()) {
    auto text = line.text;
    for (const auto& [key, value] : line.fields) text += value;
    if (text.find(kOverwrittenText) != std::string::npos) results.back() = "a log line with overwritten text";
  }
  return results;
}

FilterCases smallFilterCases(const Subject& subject) {
  auto cases = filterCases(subject.samples);
  std::erase_if(cases, [](const FilterCase& event) { return event.data.size() > 4'000; });
  return cases;
}

/// Detects a filter that keeps views of events, by comparing its results with and without overwriting earlier events.
/// Results may also depend on chance or on the time, so the check fails only if the difference is reproducible.
void checkFilterViews(Check& check, const Subject& subject) {
  constexpr int kRepeats = 20;
  const auto cases = smallFilterCases(subject);
  const auto intact = runWithBuffers(check, subject, cases, false);
  const auto overwritten = runWithBuffers(check, subject, cases, true);
  const auto at = static_cast<std::size_t>(std::ranges::mismatch(intact, overwritten).in1 - intact.begin());
  if (at == intact.size()) return;
  for (int i = 0; i < kRepeats; ++i) {
    if (runWithBuffers(check, subject, cases, false)[at] != intact[at]) return;
    if (runWithBuffers(check, subject, cases, true)[at] == intact[at]) return;
  }
  check.expect(false, "the same results when earlier events have been overwritten",
               inQuotes(overwritten[at]) + " instead of " + inQuotes(intact[at]),
               "copy what you keep, since the views of a FilterEvent are valid only during the call");
}

/// For each case, the fingerprints of all its results.
using ResultSets = std::vector<std::set<std::string>>;

void runRound(Filter& filter, const FilterCases& cases, std::size_t first, ResultSets& results) {
  for (std::size_t i = 0; i < cases.size(); ++i) {
    const auto at = (first + i) % cases.size();
    results[at].insert(fingerprintOf(applyFilter(filter, cases[at])));
  }
}

/// Calls the filter on several threads while this one reloads it. Returns the number of rounds over all cases.
std::size_t runConcurrently(Instance& instance, const std::string& settings, const FilterCases& cases,
                            ResultSets& results) {
  constexpr std::size_t kCallers = 4;
  constexpr std::size_t kMinRounds = 20;
  constexpr int kMinReloads = 20;
  std::vector<ResultSets> by_thread(kCallers, ResultSets(cases.size()));
  std::atomic<std::size_t> rounds = 0;
  std::atomic<bool> stopping = false;
  std::vector<std::thread> callers;
  callers.reserve(kCallers);
  for (std::size_t i = 0; i < kCallers; ++i) {
    callers.emplace_back([&, i] {
      for (; !stopping; ++rounds) runRound(instance.as<Filter>(), cases, i * cases.size() / kCallers, by_thread[i]);
    });
  }
  for (int reloads = 0; reloads < kMinReloads || rounds < kMinRounds; ++reloads) {
    // This call is not timed, since it may wait for a lock that a descheduled thread holds.
    const auto thrown = thrownBy([&] { (void)instance.plugin().reload(settings); });
    instance.check().expect(thrown.empty(), "no exception from reload", thrown, "catch it inside the plugin");
    instance.turn();
  }
  stopping = true;
  for (auto& caller : callers) caller.join();
  for (auto& sets : by_thread) {
    for (std::size_t i = 0; i < cases.size(); ++i) results[i].merge(sets[i]);
  }
  return rounds;
}

void checkFilterThreads(Check& check, const Subject& subject) {
  const auto cases = smallFilterCases(subject);
  ResultSets concurrent(cases.size());
  Instance shared(check, subject);
  if (!shared.run()) return;
  runRound(shared.as<Filter>(), cases, 0, concurrent);
  const auto rounds = runConcurrently(shared, settingsOf(check, subject), cases, concurrent);
  const auto varies = [](const auto& results) { return results.size() > 1; };
  const auto varying = std::ranges::find_if(concurrent, varies);
  if (varying == concurrent.end()) return;
  // Varying results do not prove a data race: those of a filter with state, such as a rate limit, also vary on one
  // thread. Repeat the calls on one thread to find out.
  ResultSets sequential(cases.size());
  Instance alone(check, subject);
  if (!alone.run()) return;
  for (std::size_t i = 0; i <= rounds; ++i) {
    runRound(alone.as<Filter>(), cases, 0, sequential);
    if (std::ranges::any_of(sequential, varies))
      return check.skip("nothing crashed, but results vary on one thread too; use ThreadSanitizer to find races");
  }
  check.expect(false, "the single-threaded result for " + cases[varying - concurrent.begin()].describe(),
               inQuotes(*varying->begin()) + " and " + inQuotes(*varying->rbegin()),
               "share no buffers between calls, and let reload replace the settings in one atomic step");
}

}  // namespace

void checkFilter(Report& report, const Subject& subject) {
  const auto run = [&](const char* name, void (*body)(Check&, const Subject&)) {
    report.run(name, [&](Check& check) { body(check, subject); });
  };
  run("filter: the sample events are accepted", checkFilterSamples);
  run("filter: unusual events of every type cause no exception", checkFilterExceptions);
  run("filter: check does not block", checkFilterBlocking);
  run("filter: each rejection has a reason", checkFilterReasons);
  run("filter: nothing is changed when may_rewrite is false", checkFilterMayRewrite);
  run("filter: rewritten events are valid", checkFilterRewrites);
  run("filter: no view of an event is kept after the call", checkFilterViews);
  run("filter: check may be called from many threads, also during reload", checkFilterThreads);
}

}  // namespace sse::conformance
