#include "simulator/values/readers.h"

#include <algorithm>
#include <utility>

#include "resume/joined_channels.h"
#include "resume/value_id.h"
#include "sse/channel_pattern.h"

namespace sse::simulator::values {

void ValueReader::connect(const std::shared_ptr<Node>& node) {
  disconnect();
  const auto& values = *node->journal.values();
  if (!values.groups().has(pattern_) || !values.isServing()) return;
  if (!values.isBehind(resume::parseValueId(last_id_))) return open(node);
  node->appender.catchUp([this, attempt = attempt_, weak = std::weak_ptr(node)](bool current) {
    if (current && attempt == attempt_) open(weak.lock());
  });
}

void ValueReader::open(const std::shared_ptr<Node>& node) {
  rng_.trace("reader ", loop_, " connects to ", text(node->journal.tag()), " with ", last_id_);
  node_ = node;
  log_ = node->journal.values()->join(ChannelPattern::wildcard(pattern_)->name(), loop_).log;
  cursor_ = resume::parseValueId(last_id_);
  awaits_current_ = true;
  read();
}

void ValueReader::disconnect() {
  ++attempt_;
  if (const auto node = std::exchange(node_, {}).lock()) node->journal.leave(log_, loop_, node->nowUs());
}

void ValueReader::read() {
  const auto node = node_.lock();
  if (!node) return;
  const auto changes = node->journal.values()->readChanges({&log_, 1}, cursor_, rng_.chance(70) ? SIZE_MAX : 1);
  if (!changes) return;
  if (changes->reset) {
    values_.clear();
    setId(0);
    awaits_current_ = true;
  }
  for (const auto& value : changes->values) {
    if (rng_.chance(5)) return disconnect();
    apply(value);
  }
  if (changes->current) onCurrent(*node);
}

void ValueReader::apply(const channel::Value& value) {
  const std::string name(value.entry->channel());
  values_.erase(name);
  if (!isRemoval(*value.entry)) values_[name] = value.entry->body();
  setId(value.place);
}

void ValueReader::onCurrent(Node& node) {
  if (std::exchange(awaits_current_, false)) {
    cursor_.clean = 0;
    setId(cursor_.place);
  }
  checker_.expectSame(values_ == tableOf(node, pattern_), "a reader differs from its node at `current`");
  auto cursor = cursor_;
  const auto again = node.journal.values()->readChanges({&log_, 1}, cursor, SIZE_MAX);
  checker_.expect(!again->reset, "a reader is reset although nothing has changed");
  ++checker_.tally.comparisons;
}

void ValueReader::setId(std::uint64_t place) {
  auto there = cursor_;
  there.place = place;
  last_id_ = resume::valueIdOf(there);
}

void StreamReader::visit(const Cluster::Member& member) {
  ++attempt_;
  if (member.node->state == publish::NodeState::Starting) return;
  resume::ResumeRequest request;
  request.peers_asked = true;
  if (position_.origin != Tag()) request.last_event_ids = {channel::identityText(position_)};
  plan(*member.node, *member.link, std::move(request));
}

void StreamReader::plan(Node& node, const Link& link, resume::ResumeRequest request) {
  const std::vector logs{node.journal.join("a/0", 0, node.nowUs()).log};
  // The channel has no runs, so there is nothing to read from the log.
  if (node.journal.runs().unknownUpto(logs[0], true) != 0) node.journal.runs().recover("a/0", {}, node.nowUs());
  const auto head = node.journal.head();
  const auto planned = resume::plan(request, resume::JoinedChannels(node.journal, logs, head), node.others);
  if (const auto* query = std::get_if<resume::AskLog>(&planned)) {
    if (query->position == 0) return;
    return node.log->reaches(query->position, [this, &node, &link, request, attempt = attempt_](bool reaches) mutable {
      request.log_reaches = reaches;
      if (attempt == attempt_) plan(node, link, request);
    });
  }
  const auto& start = std::get<resume::Start>(planned);
  const auto has = [this](const NumberRange& range) {
    return range.after < position_.number && position_.number < range.before;
  };
  // A node that has not reconnected since the restart cannot know what was lost.
  if (link.isConnected() && position_.origin == storage_.epoch() &&
      std::ranges::any_of(storage_.skipped().ranges, has)) {
    checker_.expect(!start.gaps.empty(), "a stream resumes from a lost position without a gap");
    ++checker_.tally.lost_positions;
  }
  position_ = node.journal.names().nameOf(std::max(head, start.after.value_or(0)));
}

}  // namespace sse::simulator::values
