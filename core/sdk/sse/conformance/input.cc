#include "sse/conformance/input.h"

#include <algorithm>
#include <string>
#include <utility>

#include "sse/conformance/input_cluster.h"
#include "sse/messages.h"

namespace sse::conformance {
namespace {

using Response = InputCluster::Response;

/// How long a check waits for the plugin to read ahead, or to acknowledge events at its source.
constexpr Duration kSettleTime{700};
constexpr Duration kLongestCommitInterval{10'000};

void expectSourceOrder(Check& check, const InputCluster& cluster, const std::string& advice) {
  const auto& stored = cluster.stored();
  const auto wrong = std::ranges::is_sorted_until(stored);
  if (wrong == stored.end()) return;
  check.expect(false, "the events in the order of the source",
               "event " + std::to_string(*wrong) + " after event " + std::to_string(*(wrong - 1)), advice);
}

bool expectAttempt(Check& check, InputCluster& cluster, int number) {
  if (cluster.awaitAttempts(number)) return true;
  return !check.failed() && check.expect(false, "each event of the source to be published", "one that was not",
                                         "keep reading after the first event");
}

void checkInputOrder(Check& check, const Subject& subject) {
  InputCluster cluster(check, subject);
  if (cluster.startReadingNode() == nullptr || !cluster.produce(100) || !cluster.produce(20)) return;
  if (cluster.expectStored(120, "each event of the source to be published", "skip none of them"))
    expectSourceOrder(check, cluster, "call Host::publish in that order");
}

void checkInputRetries(Check& check, const Subject& subject) {
  const char* const what = "events to be retried after Code::Unavailable";
  const char* const advice = "retry them until they succeed or fail with another code";
  InputCluster cluster(check, subject);
  if (cluster.startReadingNode() == nullptr) return;
  // Fail all publishes in flight while newer events wait in the source. The newer events must not overtake the retries.
  cluster.policy = [](int) { return Response::Hold; };
  if (!cluster.produce(40) || !expectAttempt(check, cluster, 1)) return;
  cluster.runFor(kSettleTime);
  cluster.policy = nullptr;
  for (const auto& attempt : std::exchange(cluster.held, {})) cluster.respond(attempt, Response::Unavailable);
  if (!cluster.produce(10) || !cluster.expectStored(50, what, advice)) return;
  expectSourceOrder(check, cluster, "publish no newer event until the failed ones have been retried");
  constexpr int kFailures = 3;
  cluster.policy = [&](int number) {
    return cluster.attemptsOf(number) <= kFailures ? Response::Unavailable : Response::Accept;
  };
  if (cluster.produce(1)) cluster.expectStored(51, std::string(what) + ", also several times", advice);
}

void checkInputRejection(Check& check, const Subject& subject) {
  InputCluster cluster(check, subject);
  if (cluster.startReadingNode() == nullptr) return;
  cluster.policy = [](int number) { return number == 2 ? Response::Reject : Response::Accept; };
  const char* const what = "the events after a rejected one to be published";
  const char* const advice = "retry only Code::Unavailable; log or set aside an event with any other error, and go on";
  if (!cluster.produce(3) || !cluster.expectStored(2, what, advice)) return;
  cluster.runFor(kSettleTime);
  if (!cluster.produce(1) || !cluster.expectStored(3, what, advice)) return;
  // Allow a few attempts, because a plugin may read an event again, for example after a reconnect.
  check.expect(cluster.attemptsOf(2) <= 3, "no retries of a rejected event", "several", advice);
}

void checkInputUnconfirmed(Check& check, const Subject& subject) {
  InputCluster cluster(check, subject);
  auto* const node = cluster.startReadingNode();
  if (node == nullptr) return;
  // Confirm every event except event 2. The later confirmations must not move the plugin's offset past event 2.
  cluster.policy = [](int number) { return number == 2 ? Response::Hold : Response::Accept; };
  if (!cluster.produce(5) || !expectAttempt(check, cluster, 2)) return;
  cluster.runFor(kSettleTime);
  cluster.stopNode(*node);
  cluster.policy = nullptr;
  if (cluster.startNode() == nullptr) return;
  cluster.expectStored(5, "an unconfirmed event to be published again after a restart",
                       "acknowledge an event at the source only after `done` was called for it and all earlier ones");
}

/// A plugin may save its offset only periodically. If it publishes confirmed events again after the first restart, the
/// check is repeated with a longer wait before the node stops.
void checkInputProgress(Check& check, const Subject& subject) {
  InputCluster cluster(check, subject);
  auto* node = cluster.startReadingNode();
  const char* const what = "events that arrive during a restart to be published";
  const char* const advice = "continue from the saved offset, not from the end of the source";
  for (const auto time : {kSettleTime, kLongestCommitInterval}) {
    const auto count = cluster.stored().size();
    if (node == nullptr || !cluster.produce(5) || !cluster.expectStored(count + 5, what, advice)) return;
    cluster.runFor(time);
    cluster.stopNode(*node);
    const auto first = static_cast<int>(count) + 1;
    const auto attempts = cluster.attemptsOf(first);
    if (!cluster.produce(1) || !cluster.awaitProducer()) return;
    node = cluster.startNode();
    if (node == nullptr || !cluster.expectStored(count + 6, what, advice)) return;
    if (cluster.attemptsOf(first) == attempts) return;
  }
  check.expect(false, "confirmed events not to be published again after a restart", "that they were",
               "save the offset within 10 s or in stop, since the node remembers keys only for a limited time");
}

void checkInputCutOff(Check& check, const Subject& subject) {
  InputCluster cluster(check, subject);
  auto* const node = cluster.startReadingNode();
  if (node == nullptr) return;
  node->host().bus().publish(ReachChanged{true});
  node->turn(0);
  if (!cluster.produce(3)) return;
  // The plugin may either publish the events or pause.
  (void)cluster.await([&] { return cluster.stored().size() == 3; }, std::min(subject.timeout, 3 * kSettleTime));
  cluster.runFor(kSettleTime);
  cluster.stopNode(*node);
  const auto attempts = cluster.attemptsOf(1);
  if (cluster.startNode() == nullptr || cluster.awaitAttempts(1, attempts + 1) || check.failed()) return;
  check.expect(false, "another node to publish the events that only a cut-off node had", "that they were lost",
               "acknowledge nothing at the source while ReachChanged::cut_off is true");
}

void checkInputTakeover(Check& check, const Subject& subject) {
  InputCluster cluster(check, subject);
  if (cluster.startReadingNode() == nullptr || cluster.startNode() == nullptr) return;
  cluster.runFor(kSettleTime);
  const char* const advice = "let every node read, or let another one take over from a reader that has stopped";
  if (!cluster.produce(20) || !cluster.expectStored(20, "two nodes to publish each event", advice)) return;
  cluster.stopNode(*cluster.reader());
  if (cluster.produce(20) && cluster.expectStored(40, "the remaining node to continue", advice))
    expectSourceOrder(check, cluster, "let only one node read a source, or each of its partitions");
}

/// Checks that a stopped plugin ignores `response`. Some plugins keep only one publish in flight, which can receive
/// only one response, so each call starts a new node.
void expectLateCallbackIgnored(Check& check, const Subject& subject, Response response, bool destroys) {
  InputCluster cluster(check, subject);
  auto* const node = cluster.startReadingNode();
  if (node == nullptr) return;
  cluster.policy = [](int) { return Response::Hold; };
  if (!cluster.produce(2) || !expectAttempt(check, cluster, 1)) return;
  node->stop();
  if (destroys) node->destroy();
  node->pass(Duration(1'000), Duration(500));
  node->host().publishes.clear();
  const auto calls = node->activity();
  for (const auto& attempt : std::exchange(cluster.held, {})) cluster.respond(attempt, response);
  node->pass(Duration(60'000), Duration(10'000));
  check.expect(node->activity() == calls && node->host().publishes.empty(), "nothing to run after stop",
               "calls of the host from a late `done`", "in `done`, check a weak reference that stop invalidates");
}

void checkInputAfterStop(Check& check, const Subject& subject) {
  expectLateCallbackIgnored(check, subject, Response::Unavailable, false);
  if (!check.failed()) expectLateCallbackIgnored(check, subject, Response::Accept, true);
}

}  // namespace

void checkInput(Report& report, const Subject& subject) {
  std::string skip = subject.produce.empty() ? "it needs events from the source; pass --produce COMMAND" : "";
  const auto run = [&](const char* name, void (*body)(Check&, const Subject&)) {
    return report.run(name, [&](Check& check) { skip.empty() ? body(check, subject) : check.skip(skip); });
  };
  if (!run("input: events are published in order, each with its own key", checkInputOrder))
    skip = "the first input check failed";
  run("input: unavailable publishes are retried in order, with the same key", checkInputRetries);
  run("input: a rejected event does not block later ones", checkInputRejection);
  run("input: an event stays in the source until it is confirmed", checkInputUnconfirmed);
  run("input: a restart continues after the confirmed events", checkInputProgress);
  run("input: events stay in the source while the node is cut off", checkInputCutOff);
  run("input: two nodes share the source, and one continues alone", checkInputTakeover);
  run("input: confirmations that arrive after stop are ignored", checkInputAfterStop);
}

}  // namespace sse::conformance
