#include "replica/last_messages.h"

#include <algorithm>

#include "channel/entry.h"
#include "sse/presence.h"

namespace sse::replica {
namespace {

/// As in the transports' own counts, an event that only some subscribers receive is left out.
bool countsAsMessage(const channel::Entry& entry) {
  const bool is_private = entry.kind() == EventKind::Client || entry.kind() == EventKind::Restricted;
  return entry.deliverable() && !is_private && !isPresenceChannel(entry.channel());
}

}  // namespace

void LastMessages::find(std::size_t count, std::uint64_t head) {
  missing_ = std::min(count, kMaxCount);
  startRange(head, missing_);
}

void LastMessages::startRange(std::uint64_t until, std::uint64_t size) {
  if (until <= floor_ || missing_ == 0) return done_(until);
  if (dense_at_ && *dense_at_ < until) size = std::min(size, (until - *dense_at_) / 2);
  range_ = {until - std::min(std::max(size, kMinRangeSize), until - floor_), until};
  readAfter(range_.after);
}

void LastMessages::readAfter(std::uint64_t position) {
  if (++pages_ > kMaxPages) return done_(range_.until);
  read_(position, range_.until, [self = shared_from_this()](const Page& page) { self->onPage(page); });
}

void LastMessages::onPage(const Page& page) {
  if (page.failed) return done_(std::nullopt);
  floor_ = std::max(floor_, page.lost);
  for (const auto& entry : page.entries) {
    if (entry->position() > range_.until || !countsAsMessage(*entry)) continue;
    range_.messages.push_back(entry->position());
    if (range_.messages.size() > missing_) range_.messages.pop_front();
  }
  if (page.upto >= range_.until) return finishRange();
  if (!isRangeTooLarge(page)) return readAfter(page.upto);
  dense_at_ = page.upto;
  startRange(range_.until, range_.until - page.upto);
}

bool LastMessages::isRangeTooLarge(const Page& page) const {
  const auto unread = range_.until - page.upto;
  if (page.entries.empty() || unread <= missing_) return false;
  return unread > kMaxPagesPerRange * (page.upto - page.entries.front()->position() + 1);
}

void LastMessages::finishRange() {
  missing_ -= range_.messages.size();
  if (missing_ == 0) return done_(range_.messages.front() - 1);
  startRange(range_.after, kRangeGrowth * (range_.until - range_.after));
}

}  // namespace sse::replica
