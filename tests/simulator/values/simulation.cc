#include "simulator/values/simulation.h"

#include <algorithm>
#include <memory>

namespace sse::simulator::values {
namespace {

constexpr std::size_t kNodes = 3;
constexpr int kEpisodes = 3;

Groups groupsOf(Simulation::Layout layout, std::size_t index) {
  if (layout == Simulation::Layout::OverlappingGroups && index == 0) return {"*"};
  if (layout != Simulation::Layout::DisjointGroups || index == 0) return {"a/*", "b/*"};
  return {index == 1 ? "a/*" : "b/*"};
}

/// Consecutive seeds would give the same random numbers, shifted by one, and so nearly the same simulations.
std::uint64_t scrambled(std::uint64_t seed) { return Rng(seed, false).next(); }

}  // namespace

Simulation::Simulation(Layout layout, std::uint64_t seed, bool tracing, Checker::Tally& tally)
    : layout_(layout), rng_(scrambled(seed), tracing), checker_(cluster_, rng_, tally) {
  for (unsigned i = 0; i < kNodes; ++i) {
    cluster_.start(i, groupsOf(layout, i));
    value_readers_.emplace_back(i + 1, i == 0 ? "b/*" : "a/*", checker_, rng_);
    stream_readers_.emplace_back(cluster_.storage, checker_);
  }
}

std::string Simulation::run() {
  settle();
  cluster_.after_step = [this] { checker_.observe(); };
  for (int i = 0; i < kEpisodes && !checker_.hasEnded(); ++i) runEpisode();
  return checker_.fault();
}

void Simulation::runEpisode() {
  using enum Fault;
  faults_ = {Wait};
  for (const auto fault : {Trim, Trim, Kill, Kill, Cut, Stall, Full, DeleteCopy, RollBackCopy, LoseTail}) {
    if (rng_.chance(50)) faults_.push_back(fault);
  }
  failure_percent_ = 3 * rng_.below(3);
  damages_left_ = rng_.chance(80) ? 1 : 3;
  protected_ = rng_.below(2 * kNodes);
  if (layout_ == Layout::OverlappingGroups) {
    // After a real loss, nodes with overlapping groups may give up different changes, and then disagree.
    std::erase(faults_, LoseTail);
    damages_left_ = 1;
    protected_ = 0;
  }
  backup_ = cluster_.storage.data();
  rng_.trace("== an episode begins; protected node: ", protected_ + 1);
  checker_.beginEpisode();
  for (auto steps = 50 + rng_.below(350); steps > 0 && !checker_.hasEnded(); --steps) step();
  if (!checker_.hasEnded()) recover();
}

void Simulation::step() {
  const auto index = rng_.below(kNodes);
  const auto& member = cluster_.members[index];
  const auto what = rng_.below(100);
  if (what < 45) {
    for (auto count = 1 + rng_.below(8); count > 0 && member.link->step(failure_percent_); --count) checker_.observe();
  } else if (what < 60) {
    publishChange(index);
  } else if (what < 70) {
    cluster_.advance(Duration(rng_.below(600)));
  } else if (what < 80) {
    value_readers_[index].read();
  } else if (what < 86) {
    value_readers_[rng_.below(kNodes)].connect(member.node);
  } else if (what < 91) {
    stream_readers_[rng_.below(kNodes)].visit(member);
  } else if (what < 92) {
    backup_ = cluster_.storage.data();
  } else {
    inject(faults_[rng_.below(faults_.size())], index);
    checker_.observe();
  }
}

void Simulation::publishChange(std::size_t index) {
  // Some channels change rarely, so that a lost value is not soon replaced.
  const auto group = 4 * rng_.below(2);
  const auto& channel = kChannels[group + rng_.below(1 + rng_.below(4))];
  cluster_.publish(index, channel, rng_.chance(30) ? "" : std::to_string(++changes_));
}

void Simulation::inject(Fault fault, std::size_t index) {
  auto& member = cluster_.members[index];
  auto& storage = cluster_.storage;
  // A loading node cannot notice a rollback that another node's save conceals before the load has finished.
  if (fault == Fault::RollBackCopy && !cluster_.isServing()) return;
  if (fault >= Fault::DeleteCopy) {
    if (damages_left_ == 0 || rng_.chance(50)) return;
    --damages_left_;
  }
  switch (fault) {
    case Fault::Trim: return trim();
    case Fault::Kill: return restart(index);
    case Fault::Cut:
      member.node->cut = !member.node->cut;
      return rng_.trace("node ", index + 1, member.node->cut ? " is cut off" : " is reachable");
    case Fault::Stall:
      member.link->is_stalled = !member.link->is_stalled;
      return rng_.trace("node ", index + 1, member.link->is_stalled ? " stalls" : " continues");
    case Fault::Full:
      storage.is_full = !storage.is_full;
      return rng_.trace("storage ", storage.is_full ? "is full" : "has room");
    case Fault::Wait:
      return checker_.expect(cluster_.run(Duration(rng_.chance(25) ? 12'000 : 500)), "requests never pause");
    case Fault::DeleteCopy:
    case Fault::RollBackCopy:
      rng_.trace("the copy is ", fault == Fault::DeleteCopy ? "deleted" : "rolled back");
      checker_.noteCopyDamage(fault == Fault::DeleteCopy);
      return storage.replaceCopy(fault == Fault::DeleteCopy ? Storage::Copy() : backup_.copy);
    case Fault::LoseTail: return loseTail();
  }
}

void Simulation::restart(std::size_t index) {
  if (index == protected_) return;
  checker_.noteKilled(index);
  cluster_.start(index, Groups(cluster_.members[index].groups));
}

void Simulation::trim() {
  auto upto = cluster_.storage.beforeNewest(rng_.below(6));
  if (protected_ < kNodes) upto = std::min(upto, cluster_.members[protected_].link->reached());
  cluster_.storage.trim(upto);
}

void Simulation::loseTail() {
  const auto how = rng_.chance(50) ? Storage::Recovery::Restart : static_cast<Storage::Recovery>(1 + rng_.below(2));
  rng_.trace("storage recovers in way ", static_cast<int>(how));
  checker_.noteRecovery(how, backup_);
  cluster_.storage.recover(how, backup_);
  backup_ = cluster_.storage.data();
  // After a power failure, only clients remember the lost events.
  if (rng_.chance(50)) return;
  for (std::size_t i = 0; i < kNodes; ++i) restart(i);
}

void Simulation::recover() {
  rng_.trace("== the faults end");
  cluster_.storage.is_full = false;
  for (const auto& member : cluster_.members) member.node->cut = member.link->is_stalled = false;
  settle();
  if (checker_.hasEnded()) return;
  checker_.endEpisode();
  for (std::size_t i = 0; i < kNodes; ++i) {
    value_readers_[i].connect(cluster_.members[rng_.below(kNodes)].node);
    stream_readers_[i].visit(cluster_.members[i]);
  }
  checkWrites();
}

void Simulation::settle() { checker_.expect(cluster_.settle(), "the nodes do not finish loading and saving"); }

/// Also shows that the copy is complete, by starting a node from it when the log is empty.
void Simulation::checkWrites() {
  const auto accepted = std::make_shared<std::size_t>(0);
  for (std::size_t i = 0; i < kNodes; ++i) {
    const auto channel = cluster_.members[i].groups.front() == "b/*" ? "b/0" : "a/0";
    cluster_.publish(i, channel, std::to_string(++changes_), [accepted](bool ok) { *accepted += ok ? 1 : 0; });
  }
  cluster_.run(Duration(8000));
  checker_.expect(*accepted == kNodes, "a change is rejected after recovery");
  const auto values = checker_.checkAgreement();
  if (rng_.chance(70)) cluster_.storage.trim(UINT64_MAX);
  const auto index = rng_.below(kNodes);
  cluster_.start(index, Groups(cluster_.members[index].groups));
  cluster_.run(Duration(1000));
  checker_.expectSame(checker_.checkAgreement() == values, "a node that starts from the copy has other values");
}

}  // namespace sse::simulator::values
