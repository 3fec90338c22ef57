#include "simulator/reader.h"

#include <algorithm>

#include "resume/joined_channels.h"

namespace sse::simulator {

template <typename Call>
auto Reader::whileConnected(Call call) {
  return [stream = std::weak_ptr(stream_), call](const auto&... answer) {
    if (!stream.expired()) call(answer...);
  };
}

void Reader::connect(Node& node) {
  stream_ = std::make_shared<Stream>(Stream{&node});
  rng_.trace("reader ", name_, " comes to ", text(node.journal.tag()), " with ", last_id_);
  // The id of an event at a node that knew no run yet says nothing of the pieces that the reader has: see
  // docs/failures.md.
  const auto at = channel::parsePosition(last_id_);
  if (doubted_at_ && at->deliverer.origin == *doubted_at_ && node.journal.tag() != *doubted_at_) {
    reading_.after_gap = true;
    doubted_at_.reset();
  }
  left_with_ = end_;
  if (!last_id_.empty()) stream_->resume_request.last_event_ids = {last_id_};
  plan();
}

void Reader::disconnect() {
  if (stream_) rng_.trace("reader ", name_, " leaves");
  stream_.reset();
}

/// It never leaves a channel in the journal, as other readers share its loop.
void Reader::plan() {
  Stream& stream = *stream_;
  Node& node = *stream.node;
  stream.logs = {node.journal.join(kRun, 0, node.nowUs()).log};
  if (several_) stream.logs.push_back(node.journal.join(kNews, 0, node.nowUs()).log);
  const auto head = node.journal.head();
  const auto planned =
      resume::plan(stream.resume_request, resume::JoinedChannels(node.journal, stream.logs, head), node.others);
  const auto* start = std::get_if<resume::Start>(&planned);
  if (start == nullptr) return ask(planned);
  if (start->nothing) {
    checker_.onNoContent(reading_);
    over_ = true;
    return disconnect();
  }
  for (const auto i : start->doubted) node.journal.runs().noteDoubt(stream.logs[i], node.nowUs());
  if (!start->doubted.empty() && start->doubted.front() == 0) doubted_at_ = node.journal.tag();
  stream.start = *start;
  stream.opened = head;
  stream.cursor = start->after.value_or(head);
  rng_.trace("reader ", name_, " starts behind ", stream.cursor, ", placed at ", start->placedUntil());
  if (last_id_.empty()) {
    reading_.first_head = node.journal.names().nameOf(head).number;
    tellPosition();
  }
  const auto of_run = [](const resume::Gap& gap) { return gap.channel == 0; };
  if (std::ranges::any_of(start->gaps, of_run)) checker_.onGap(reading_);
  const auto before = last_id_;
  while (stream_ && stream_->cursor < start->had_until && read()) {
  }
  if (stream_ && (last_id_ == before ? !start->gaps.empty() : passed_over_)) tellPosition();
}

void Reader::ask(const resume::Plan& question) {
  Node& node = *stream_->node;
  auto& resume_request = stream_->resume_request;
  if (const auto* peers = std::get_if<resume::AskPeers>(&question)) {
    resume_request.peers_asked = true;
    node.others.ask(peers->position, whileConnected([this] { plan(); }));
  } else if (const auto& asked = std::get<resume::AskLog>(question); !asked.recover.empty()) {
    node.log->recover(asked.recover, whileConnected([this](bool known) { known ? plan() : disconnect(); }));
  } else {
    node.log->reaches(asked.position, whileConnected([this](bool reaches) {
                        stream_->resume_request.log_reaches = reaches;
                        plan();
                      }));
  }
}

channel::Query Reader::query() const {
  const resume::Start& start = *stream_->start;
  channel::Query query;
  query.logs = stream_->logs;
  query.after = stream_->cursor;
  query.past_until = start.past_until;
  query.resumed = start.after.has_value();
  query.told = start.told;
  query.told_broadcasts = start.told_broadcasts;
  query.since = start.since;
  query.max_events = 1;
  return query;
}

bool Reader::read() {
  if (!isOpen() || stream_->awaits_page) return false;
  auto& journal = stream_->node->journal;
  std::vector<channel::EntryRef> entries;
  const auto answer = journal.read(query(), entries);
  if (answer.lost) {
    auto until = journal.history().extent(journal.broadcasts()).floor;
    for (const auto* log : stream_->logs) until = std::max(until, journal.history().extent(log).floor);
    if (stream_->node->log && !stream_->live) {
      readPage(until);
    } else {
      disconnect();
    }
    return true;
  }
  if (answer.truncated_run) reportTruncatedRun(answer.upto);
  for (const auto& entry : entries) deliver(*entry);
  stream_->cursor = answer.upto;
  stream_->live = stream_->live || !answer.more;
  if (answer.over) {
    over_ = true;
    disconnect();
  }
  return !entries.empty() || answer.more;
}

void Reader::readPage(std::uint64_t until) {
  channel::OlderEvents::Wanted wanted{{}, stream_->cursor, until};
  for (const auto* log : stream_->logs) wanted.channels.push_back(log->name());
  stream_->awaits_page = true;
  stream_->node->log->read(wanted, whileConnected([this](const channel::OlderEvents::Page& page) { onPage(page); }));
}

void Reader::onPage(const channel::OlderEvents::Page& page) {
  using Older = channel::Runs::Older;
  if (page.failed) return disconnect();
  stream_->awaits_page = false;
  if (page.lost > stream_->cursor) checker_.onGap(reading_);
  reportTruncatedRun(page.upto);
  for (const auto& entry : page.entries) {
    const auto older = stream_->node->journal.runs().judgeOlder(*entry, query());
    if (older == Older::Forgotten || older == Older::ShownAfterGap) checker_.onGap(reading_);
    if (older == Older::Shown || older == Older::ShownAfterGap) deliver(*entry);
  }
  stream_->cursor = page.upto;
}

void Reader::reportTruncatedRun(std::uint64_t upto) {
  const auto run = stream_->node->journal.runs().state(kRun).run;
  if (run.lacksBeginAfter(std::max(stream_->cursor, stream_->opened)) && run.start <= upto) checker_.onGap(reading_);
}

void Reader::deliver(const channel::Entry& entry) {
  const auto& journal = stream_->node->journal;
  passed_over_ = stream_->start->has(entry, true, journal.tag());
  if (passed_over_) return;
  const auto before = std::exchange(stream_->cursor, entry.position());
  const bool is_hidden = journal.runs().hidesHole(stream_->logs.front(), entry, before);
  rng_.trace("reader ", name_, " at ", entry.position(), ":");
  const auto place = journal.names().nameOf(entry.position());
  last_id_ = channel::identityText(place);
  if (entry.kind() == EventKind::Hole) {
    if (entry.channel() != kNews && !is_hidden) checker_.onGap(reading_);
    return;
  }
  if (entry.identity() != place) last_id_ = channel::identityText(entry.identity()) + "~" + last_id_;
  if (entry.step() != channel::Step::None) doubted_at_.reset();
  if (entry.step() == channel::Step::End) end_ = entry.identity();
  if (entry.discontinuous()) checker_.onGap(reading_);
  checker_.onEvent(reading_, entry, journal.tag());
}

void Reader::heartbeat() {
  if (isOpen() && stream_->live && !stream_->start->ahead) tellPosition();
}

void Reader::tellPosition() {
  last_id_ = channel::identityText(stream_->node->journal.names().nameOf(stream_->cursor));
}

}  // namespace sse::simulator
