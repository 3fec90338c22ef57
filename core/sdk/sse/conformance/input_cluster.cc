#include "sse/conformance/input_cluster.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <thread>
#include <utility>

#include "sse/conformance/stopwatch.h"
#include "sse/conformance/text.h"
#include "sse/messages.h"

namespace sse::conformance {
namespace {

constexpr Duration kProbeInterval{3'000};
constexpr Duration kDrainTime{200};

std::string lastProblemOf(Instance& node) {
  const auto lines = node.host().log().lines();
  const auto is_problem = [](const auto& line) { return line.level == Level::Warning || line.level == Level::Error; };
  const auto last = std::find_if(lines.rbegin(), lines.rend(), is_problem);
  return last == lines.rend() ? "" : " (the plugin logged " + inQuotes(last->text) + ")";
}

}  // namespace

InputCluster::InputCluster(Check& check, const Subject& subject)
    : check_(check), subject_(subject), marker_("sse-plugin-check-" + randomLetters(10) + "-") {}

/// An orderly stop lets the plugin release its lease or its partitions. Otherwise the next check would have to wait for
/// them to expire.
InputCluster::~InputCluster() {
  policy = nullptr;
  while (!nodes_.empty()) stopNode(nodes_.front());
}

Instance* InputCluster::startNode() {
  auto& node = nodes_.emplace_back(check_, subject_, std::to_string(++started_nodes_) + randomLetters(7));
  if (!node.run()) return nullptr;
  node.host().bus().publish(NodeStateChanged{NodeStateChanged::State::Starting});
  node.host().bus().publish(NodeStateChanged{NodeStateChanged::State::Ready});
  return &node;
}

/// Adds a probe event, with the number 0, to the source until the plugin publishes one. A single probe is not enough,
/// because a plugin that begins at the end of its source may miss it.
Instance* InputCluster::startReadingNode() {
  auto* const node = startNode();
  if (node == nullptr) return nullptr;
  for (Duration waited{0}; waited < subject_.timeout && !check_.failed(); waited += kProbeInterval) {
    if (!runProducer(R"({"check":")" + marker_ + "0\"}\n")) return nullptr;
    if (await([this] { return attemptsOf(0) > 0; }, std::min(kProbeInterval, subject_.timeout))) return node;
  }
  if (check_.failed()) return nullptr;
  check_.expect(false, "the plugin to publish what --produce adds", "nothing within --timeout" + lastProblemOf(*node),
                "make sure that the command and the --set options name the same source, and that the event's data "
                "contains the line");
  return nullptr;
}

void InputCluster::stopNode(Instance& node) {
  if (node.running()) {
    node.host().bus().publish(NodeStateChanged{NodeStateChanged::State::Draining});
    node.drain();
    runFor(kDrainTime);
    node.host().bus().publish(NodeStateChanged{NodeStateChanged::State::Leaving});
    node.turn(0);
  }
  std::erase_if(held, [&](const Attempt& attempt) { return attempt.node == &node; });
  if (reader_ == &node) reader_ = nullptr;
  nodes_.remove_if([&](const Instance& each) { return &each == &node; });
}

bool InputCluster::produce(int count) {
  std::string lines;
  for (int i = 0; i < count; ++i) lines += R"({"check":")" + marker_ + std::to_string(++produced_) + "\"}\n";
  return runProducer(lines);
}

bool InputCluster::awaitProducer() {
  if (await([this] { return isProducerDone(); })) return true;
  if (!check_.failed()) check_.fail("expected the command of --produce to end, found it running; let it exit at EOF");
  return false;
}

bool InputCluster::runProducer(const std::string& lines) {
  if (!awaitProducer()) return false;
  producer_ = std::make_unique<ShellCommand>(subject_.produce, lines);
  return true;
}

bool InputCluster::isProducerDone() {
  const auto status = producer_ ? producer_->status() : 0;
  if (!status) return false;
  check_.expect(*status == 0, "the command of --produce to succeed", "the exit status " + std::to_string(*status),
                "try it in a shell, with a line on its standard input");
  return true;
}

/// The timeout `limit` starts only when the Subject::produce command has finished, a publish is waiting in `held`, or a
/// minute has passed.
bool InputCluster::await(const std::function<bool()>& done, Duration limit) {
  const auto producer_deadline = Clock::now() + std::chrono::minutes(1);
  Stopwatch stopwatch;
  while (!done() && !check_.failed()) {
    if (!isProducerDone() && held.empty() && Clock::now() < producer_deadline) stopwatch = Stopwatch();
    if (stopwatch.passed() > limit) return false;
    turn();
  }
  return !check_.failed();
}

void InputCluster::runFor(Duration time) {
  const Stopwatch stopwatch;
  while (stopwatch.passed() < std::min(time, subject_.timeout)) turn();
}

bool InputCluster::awaitAttempts(int number, int times) {
  return await([&] { return attemptsOf(number) >= times; });
}

bool InputCluster::expectStored(std::size_t count, const std::string& what, const std::string& advice) {
  if (await([&] { return stored_.size() >= count; })) return true;
  if (check_.failed()) return false;
  return check_.expect(false, what, std::to_string(stored_.size()) + " of " + std::to_string(count) + " events",
                       advice);
}

int InputCluster::attemptsOf(int number) const {
  const auto found = attempts_.find(number);
  return found == attempts_.end() ? 0 : found->second;
}

void InputCluster::turn() {
  if (nodes_.empty()) std::this_thread::sleep_for(std::chrono::milliseconds(2));
  for (auto& node : nodes_) {
    node.turn(2);
    if (!node.running()) continue;
    for (auto& publish : std::exchange(node.host().publishes, {})) receive(node, std::move(publish));
  }
}

void InputCluster::receive(Instance& node, FakeHost::Publish publish) {
  const auto& event = publish.event;
  Attempt attempt{0, &node, std::move(publish.key), std::move(publish.done)};
  if (!check_.expect(attempt.done != nullptr, "a `done` callback", "none", "pass one to Host::publish")) return;
  const auto at = event.data.find(marker_);
  if (at == std::string::npos) return respond(attempt, Response::Accept);
  std::from_chars(event.data.data() + at + marker_.size(), event.data.data() + event.data.size(), attempt.number);
  const auto is_channel = [](const std::string& name) { return !name.empty() && isValidName(name); };
  check_.expect(!event.channels.empty() && std::ranges::all_of(event.channels, is_channel) &&
                    isValidName(event.event) && isValidUtf8(event.data),
                "events that a node accepts", "an invalid channel, event name or data",
                "use at least one channel, names of 1 to 256 bytes without control characters, and UTF-8");
  ++attempts_[attempt.number];
  reader_ = &node;
  if (attempt.number == 0) return respond(attempt, Response::Accept);
  checkKey(attempt.number, attempt.key);
  respond(attempt, policy ? policy(attempt.number) : Response::Accept);
}

void InputCluster::checkKey(int number, const std::string& key) {
  const char* const advice = "derive the key from the event's position or ID in the source, and from nothing else";
  if (!check_.expect(!key.empty(), "an idempotency key for each event", "an empty one", advice)) return;
  const auto [known, is_new] = keys_.emplace(number, key);
  if (is_new) {
    const auto uses = std::ranges::count_if(keys_, [&](const auto& each) { return each.second == key; });
    check_.expect(uses == 1, "a different key for each event", "one key for several", advice);
  } else if (known->second != key && !check_.failed()) {
    check_.expect(false, "the same key whenever an event is published again",
                  inQuotes(known->second) + ", then " + inQuotes(key), advice);
  }
}

void InputCluster::respond(const Attempt& attempt, Response response) {
  if (response == Response::Hold) return held.push_back(attempt);
  Result<std::string> outcome = Error{Code::Unavailable, "log: the event log is temporarily unavailable"};
  if (response == Response::Reject) outcome = invalid("data: the conformance suite rejects this event");
  if (response == Response::Accept) {
    outcome = std::to_string(++last_id_) + "-0a1b2c3d";
    if (attempt.number > 0) {
      const auto [id, is_new] = ids_.emplace(attempt.key, *outcome);
      if (is_new) stored_.push_back(attempt.number);
      outcome = id->second;
    }
  }
  attempt.node->call("the `done` callback of Host::publish", [&] { attempt.done(outcome); });
}

}  // namespace sse::conformance
