#include "simulator/simulation.h"

#include <algorithm>

namespace sse::simulator {
namespace {

constexpr std::size_t kMostProcesses = 8;
constexpr std::size_t kMostRequests = 60;
constexpr Duration kStep{3};

Metrics& sharedMetrics() {
  static thread_local conformance::FakeMetrics metrics;
  return metrics;
}

channel::Run runAt(const Node& node) { return node.journal.runs().state(kRun).run; }

/// As a request with `?end=` does.
void endRun(Node& node, channel::Ending ending) {
  const auto append = [&node, ending](bool /*current*/) {
    const auto found = node.journal.runs().state(kRun);
    if (!found.run.growing()) return;
    node.appender.append({{publish::endOf(node.shared, kRun, found, {ending})}}, publish::Source::Post,
                         [](std::size_t /*index*/, const channel::Submission& /*outcome*/) {});
  };
  if (ending != channel::Ending::Done || !node.appender.hasPeers()) return append(true);
  node.appender.catchUp(append, publish::kDoneTimeout);
}

}  // namespace

class Simulation::Connection final : public publish::Writer::Client {
 public:
  Connection(Simulation& simulation, Request& request) : simulation_(simulation), request_(request) {}
  bool setReading(bool reading) override {
    request_.reading = reading;
    return true;
  }
  bool mayPublish() override { return true; }
  void reply(const publish::Writer::Reply& reply) override { simulation_.onReply(request_, reply); }

 private:
  Simulation& simulation_;
  Request& request_;
};

Simulation::Simulation(Kind kind, std::uint64_t seed, bool tracing, Checker::Tally& tally)
    : kind_(kind), rng_(seed, tracing), checker_(rng_, kind.has_log, tally) {
  taste_.faults = kind.fault_free ? 0 : 1 + rng_.below(6);
  taste_.keyed = kind.fault_free ? 100 : 30 + 35 * rng_.below(3);
  taste_.open_ended = 45 * rng_.below(3);
  taste_.renewing = 30 * rng_.below(3);
  taste_.giving_up = kind.fault_free && !kind.has_log ? 0 : 8 * rng_.below(3);
  taste_.speed = 3 + rng_.below(8);
  taste_.text = rng_.chance(50);
  checker_.expects_no_gap = kind.fault_free && taste_.renewing == 0;
  // A node cannot tell the exact checkpoint of a position if it has dropped events behind it.
  checker_.expects_no_repeat = checker_.expects_no_gap;
  if (!kind.fault_free) limits_.left_out_ranges = 2;
  const Transport::Parts parts{nodes_, rng_, checker_, sharedMetrics(), kind.fault_free, kind.evicts};
  transport_ = kind.has_log ? makeLog(parts) : makeRelay(parts);
}

std::string Simulation::run() {
  for (std::size_t i = 0; i < nodes_.size(); ++i) startNode(i);
  for (int i = 0; i < 3; ++i) readers_.emplace_back(i, rng_.chance(50), checker_, rng_);
  for (auto steps = 100 + rng_.below(500); steps > 0 && checker_.fault().empty(); --steps) step();
  if (checker_.fault().empty()) settle();
  if (checker_.fault().empty() && kind_.evicts) awaitEvictionChecks();
  return checker_.fault();
}

void Simulation::step() {
  const auto index = rng_.below(nodes_.size());
  const auto what = rng_.below(100);
  Duration time = kStep;
  if (what < 7) {
    if (kind_.fault_free) transport_->heal();
    time = kind_.fault_free ? 10 * kStep : kTick;
  } else if (what < 10) {
    addClient();
  } else if (what < 18) {
    actAsClients();
  } else if (what < 43) {
    actOnRequest();
  } else if (what < 72) {
    for (auto count = rng_.below(taste_.speed) + 1; count > 0; --count) transport_->deliver();
  } else if (what < 88) {
    actAsReader(readers_[index]);
  } else if (what < 90) {
    readers_[index].disconnect();
  } else if (what < 93) {
    post(index);
  } else if (what == 99 && kind_.fails_over && rng_.chance(50)) {
    failOver();
  } else if (what - 93 < taste_.faults) {
    trouble(index);
  }
  pass(time);
}

void Simulation::pass(Duration time) {
  now_ += time;
  checker_.noteTime(now_);
  if (time >= kTick) rng_.trace("at ", now_.count(), " ms");
  for (const auto& node : nodes_) {
    node->loop.advance(time);
    if (!kind_.has_log && !kind_.fault_free) checker_.noteRun(node->journal.tag(), runAt(*node));
  }
}

void Simulation::startNode(std::size_t index) {
  Tag tag;
  tag.fill(static_cast<char>('a' + processes_++));
  rng_.trace("node ", index, " starts as ", text(tag));
  const auto linked = [this, index](const Tag& peer) { return linkedWith(index).contains(peer); };
  nodes_[index].reset();
  nodes_[index] = std::make_unique<Node>(
      Node::Parts{tag, limits_, now_, rng_, sharedMetrics(), linked, [this, index] { transport_->onAppended(index); }});
  transport_->join(index);
  nodes_[index]->state = publish::NodeState::Ready;
}

std::set<Tag> Simulation::linkedWith(std::size_t index) const {
  std::set<Tag> linked;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (nodes_[i] && (i == index || (!nodes_[i]->cut && !nodes_[index]->cut))) linked.insert(nodes_[i]->journal.tag());
  }
  return linked;
}

void Simulation::trouble(std::size_t index) {
  Node& node = *nodes_[index];
  const auto what = rng_.below(20);
  if (what < 7) {
    node.cut = !node.cut && rng_.chance(50);
    rng_.trace("node ", index, node.cut ? " is cut off" : " is linked");
    for (auto& request : requests_) {
      std::erase_if(request.witnesses, [&](const Tag& each) { return !linkedWith(request.node).contains(each); });
    }
  } else if (what < 11) {
    transport_->trouble();
  } else if (what < 13) {
    restart(index);
  } else if (what < 16) {
    auto limits = limits_;
    if (rng_.chance(60)) limits.budget = 300 + rng_.below(4000);
    rng_.trace("node ", index, " keeps ", limits.budget, " bytes");
    node.journal.setLimits(limits);
  } else if (what < 17) {
    endRun(node, rng_.chance(50) ? channel::Ending::Done : channel::Ending::Stopped);
  }
}

/// A fault-free simulation fails over only where readers must not notice it: within a body that they are reading.
void Simulation::failOver() {
  const auto& run = checker_.storedRun();
  if (!kind_.fault_free || (run.growing() && !run.body.complete)) transport_->failOver(!kind_.fault_free);
}

void Simulation::restart(std::size_t index) {
  if (processes_ == kMostProcesses || !transport_->mayStart(index)) return;
  for (auto& request : requests_) {
    if (request.node != index || request.over) continue;
    onReply(request, {.refusal = Error{Code::Unavailable, "its node is gone"}});
  }
  for (auto& request : requests_) {
    if (request.node == index) request.writer.reset();
  }
  for (auto& reader : readers_) {
    if (reader.node() == nodes_[index].get()) reader.disconnect();
  }
  startNode(index);
}

void Simulation::post(std::size_t index) {
  Node& node = *nodes_[index];
  channel::Draft draft;
  // A run with posted events cannot verify a hole, so such runs must not be the majority.
  const std::size_t into_run = !kind_.fails_over ? 50 : kind_.fault_free ? 0 : 5;
  draft.channel = rng_.chance(into_run) && runAt(node).growing() ? kRun : kNews;
  const auto data = std::to_string(++posts_);
  draft.data = data;
  node.appender.append({{channel::Entry::make(draft)}}, publish::Source::Post,
                       [](std::size_t /*index*/, const channel::Submission& /*outcome*/) {});
}

// Writers.

void Simulation::addClient() {
  auto& bodies = checker_.bodies;
  const bool busy = std::ranges::any_of(clients_, &Client::alive);
  if (bodies.size() == kMaxBodies || (busy && (kind_.fault_free || rng_.chance(75)))) return;
  Body body{.length = 1 + rng_.below(kLongestBody),
            .keyed = rng_.chance(taste_.keyed),
            .ends = !rng_.chance(taste_.open_ended),
            .renews = rng_.chance(taste_.renewing)};
  body.pauses = kind_.pauses && body.keyed && rng_.chance(80);
  if (kind_.fault_free && !bodies.empty() && bodies.back().ends && !body.renews) return;
  rng_.trace("client ", bodies.size(), ": ", body.length, " letters", body.keyed ? ", a key" : "",
             body.ends ? "" : ", end=false", body.renews ? ", new=true" : "", body.pauses ? ", with pauses" : "");
  bodies.push_back(body);
  clients_.emplace_back();
}

void Simulation::actAsClients() {
  for (std::size_t i = 0; i < clients_.size(); ++i) {
    Client& client = clients_[i];
    const Body& body = checker_.bodies[i];
    if (client.request != nullptr && rng_.chance(taste_.giving_up)) {
      rng_.trace("client ", i, " gives up at node ", client.request->node);
      std::exchange(client.request, nullptr)->given_up = true;
      client.alive = body.keyed && (kind_.fault_free || rng_.chance(90));
    }
    if (!client.alive) continue;
    if (client.request == nullptr && requests_.size() < kMostRequests) {
      client.request = &requests_.emplace_back(nextRequestOf(i));
      client.request->witnesses = linkedWith(client.request->node);
      rng_.trace("client ", i, " goes to node ", client.request->node, " from ", client.request->from,
                 client.request->pauses ? ", to pause" : "");
    }
    client.produced = std::min(body.length, client.produced + rng_.below(3));
    if (client.request != nullptr) client.request->sent = client.produced;
  }
}

Simulation::Request Simulation::nextRequestOf(std::size_t index) {
  const Client& client = clients_[index];
  const Body& body = checker_.bodies[index];
  return {.client = index,
          .node = rng_.below(nodes_.size()),
          .from = client.acknowledged,
          .read = client.acknowledged,
          .pauses = body.pauses && (client.produced < body.length || !client.has_opened),
          .renews = body.renews && !client.has_opened};
}

void Simulation::actOnRequest() {
  std::vector<Request*> open;
  for (auto& request : requests_) {
    if (!request.over) open.push_back(&request);
  }
  if (open.empty()) return;
  Request& request = *open[rng_.below(open.size())];
  if (request.given_up && rng_.chance(60)) return;  // its node may stand still
  if (!request.writer) return begin(request);
  const auto writer = request.writer;
  if (request.given_up && rng_.chance(15)) {
    request.over = true;
    return writer->abort(std::nullopt);
  }
  if (!request.reading || request.body_ended || rng_.chance(20)) return writer->tick();
  if (request.pauses && rng_.chance(40)) return endPause(request);
  std::string bytes;
  for (auto count = 1 + rng_.below(3); count > 0 && request.read < request.sent; --count) {
    bytes.append(1, letterOf(request.client, request.read++)).append(taste_.text ? "" : "\n");
  }
  if (!bytes.empty()) return writer->onBody(bytes);
  request.body_ended = request.read == checker_.bodies[request.client].length;
  if (request.body_ended) return writer->onBodyEnd();
  writer->tick();
}

/// A pause can end anywhere: before the stored offset, in the middle of a line, or after its client has given up.
void Simulation::endPause(Request& request) {
  const auto writer = request.writer;
  request.body_ended = true;
  if (!taste_.text && request.read < request.sent && rng_.chance(50)) {
    writer->onBody(std::string(1, letterOf(request.client, request.read)));
  }
  writer->onBodyEnd();
}

void Simulation::begin(Request& request) {
  using Cut = publish::BodyCutter::Kind;
  using enum publish::Writer::AtBodyEnd;
  const Body& body = checker_.bodies[request.client];
  const auto completion = body.ends ? EndRun : KeepRunOpen;
  const auto timeout = static_cast<std::uint32_t>(kind_.fault_free ? 600'000 : kWriterTimeout.count());
  publish::Writer::Config terms{.channel = kRun,
                                .kind = taste_.text ? Cut::Text : Cut::Lines,
                                .key = body.keyed ? 2 * request.client + 1 : 0,
                                .from = request.from * bytesPerLetter(),
                                .renews = request.renews,
                                .at_body_end = request.pauses ? Pause : completion,
                                .timeout_ms = timeout,
                                .ttl_ms = (kind_.evicts ? 100 : 2) * timeout,
                                .about = std::to_string(request.client)};
  request.writer = std::make_shared<publish::Writer>(nodes_[request.node]->appender, std::move(terms),
                                                     std::make_unique<Connection>(*this, request));
  if (body.pauses && !kind_.has_log && lacksNewestWriter(request.node)) checker_.expects_no_gap = false;
  request.writer->begin();
}

/// With the relay, a request that overtakes the marks of the one before it can cause an unnecessary gap.
bool Simulation::lacksNewestWriter(std::size_t index) const {
  const auto own = runAt(*nodes_[index]);
  return std::ranges::any_of(nodes_, [&own](const auto& node) { return runAt(*node).writer > own.writer; });
}

void Simulation::onReply(Request& request, const publish::Writer::Reply& reply) {
  rng_.trace("client ", request.client, " at node ", request.node, request.given_up ? ", given up: " : ": ",
             reply.refusal ? reply.refusal->text : "200");
  request.over = true;
  if (request.given_up) return;
  Client& client = clients_[request.client];
  const Body& body = checker_.bodies[request.client];
  client.request = nullptr;
  if (reply.refusal ? reply.conflict == publish::Writer::Conflict::OffsetMismatch : request.pauses) {
    return onOffset(request, reply);
  }
  const bool may_repeat = reply.refusal && reply.refusal->code == Code::Unavailable;
  client.alive = may_repeat && body.keyed;
  // The 200 of a body that ends its run does not wait for peers.
  if (!reply.refusal) return checker_.noteAccepted(request.client, body.ends ? std::set<Tag>() : request.witnesses);
  if (may_repeat) return;
  const auto run = runAt(*nodes_[request.node]);
  if (checker_.bodyNamed(run.body.name) == request.client && (run.growing() || run.body.complete)) {
    checker_.fail("a living writer is ended by its own dead request");
  }
  if (kind_.fault_free && (taste_.renewing == 0 || taste_.giving_up == 0)) {
    checker_.fail("a body is refused, though nothing is wrong");
  }
}

void Simulation::onOffset(const Request& request, const publish::Writer::Reply& reply) {
  Client& client = clients_[request.client];
  client.acknowledged = reply.bytes / bytesPerLetter();
  client.has_opened = client.has_opened || !reply.refusal;
  if (reply.bytes % bytesPerLetter() != 0 || client.acknowledged > client.produced) {
    checker_.fail("a pause acknowledges bytes that are not whole events of its body");
  }
  if (!reply.refusal && client.acknowledged < request.read) checker_.fail("a pause drops a complete event");
  if (reply.refusal && kind_.has_log && kind_.fault_free) checker_.fail("the log has lost acknowledged bytes");
  if (reply.refusal) checker_.expects_no_gap = false;
}

// Readers.

void Simulation::actAsReader(Reader& reader) {
  if (reader.isOver()) return;
  if (reader.node() == nullptr) return reader.connect(*nodes_[rng_.below(nodes_.size())]);
  for (auto count = 1 + rng_.below(3); count > 0; --count) {
    if (reader.read()) continue;
    if (rng_.chance(20)) reader.heartbeat();
    return;
  }
}

/// All links work again. Then every reader, and a new one at each node, has every body that got 200, or was told.
void Simulation::settle() {
  rng_.trace("everything heals");
  for (const auto& node : nodes_) node->cut = false;
  const auto is_waiting = [](const auto& node) { return node->replica.marksWait(); };
  for (transport_->heal(); std::ranges::any_of(nodes_, is_waiting); transport_->heal()) pass(kTick);
  for (std::size_t i = 0; i < nodes_.size(); ++i) readers_.emplace_back(readers_.size(), true, checker_, rng_);
  for (std::size_t i = 0; i < readers_.size(); ++i) {
    Reader& reader = readers_[i];
    for (int turns = 0; !reader.isOver() && checker_.fault().empty(); ++turns) {
      if (turns == 1000) return checker_.fail("a reader never has all");
      if (reader.node() == nullptr) reader.connect(*nodes_[i % nodes_.size()]);
      pass(reader.isOpen() ? kStep : 10 * kStep);
      transport_->heal();
      if (reader.isOpen() && !reader.read()) break;
    }
    for (std::size_t body = 0; body < clients_.size() && reader.isOpen(); ++body) {
      // A run that grows with this body will still bring it, or `lost`.
      const auto run = runAt(*reader.node());
      const bool grows = run.growing() && !run.body.complete && checker_.bodyNamed(run.body.name) == body;
      const bool left = run.ended() && reader.hasLeftWith(run.last_id);
      if (kind_.has_log || (isKeptAnywhere(body) && !grows && !left)) checker_.checkHasBody(reader.reading(), body);
    }
  }
}

void Simulation::awaitEvictionChecks() {
  constexpr Duration kSeveralChecks{8000};
  for (Duration waited{}; waited < kSeveralChecks; waited += kTick) {
    pass(kTick);
    transport_->heal();
  }
  for (const auto& node : nodes_) checker_.checkNotForgotten(runAt(*node));
}

/// With the relay, what only a process had that is gone, is gone.
bool Simulation::isKeptAnywhere(std::size_t body) const {
  const auto& marks = checker_.lastMarksOf(body);
  const auto is_last_mark = [&](const EventView& event) { return std::ranges::count(marks, event.id) > 0; };
  return std::ranges::any_of(nodes_, [&](const auto& node) {
    return std::ranges::any_of(node->journal.read(0, Scope::All, SIZE_MAX / 16, SIZE_MAX).batch.events, is_last_mark);
  });
}

}  // namespace sse::simulator
