#include "stream/closed_streams.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

namespace sse::stream {
namespace {

constexpr std::size_t kAllocationOverhead = 24;
constexpr std::size_t kUserOverhead = 160;  ///< the nodes of the list and the map

std::size_t heapBytesOf(const std::string& text) {
  return text.capacity() > std::string().capacity() ? text.capacity() + kAllocationOverhead : 0;
}

std::size_t heapBytesOf(const ClosedStream& stream) {
  std::size_t bytes = sizeof(stream) + 3 * kAllocationOverhead;
  bytes += heapBytesOf(stream.client) + heapBytesOf(stream.identity);
  bytes += heapBytesOf(stream.trace.first_id) + heapBytesOf(stream.last_id);
  bytes += stream.channels.capacity() * sizeof(std::string);
  for (const auto& channel : stream.channels) bytes += heapBytesOf(channel);
  bytes += stream.trace.gaps.capacity() * sizeof(StreamTrace::SentGap);
  for (const auto& gap : stream.trace.gaps) bytes += heapBytesOf(gap.data);
  return bytes;
}

bool isRoutine(const ClosedStream& stream) {
  using enum CloseReason;
  const auto reason = stream.reason;
  return stream.trace.gaps.empty() && (reason == Client || reason == Ended || reason == Node || reason == MaxAge);
}

}  // namespace

ClosedStreams::ClosedStreams(Metrics& metrics)
    : used_(metrics.gauge("sse_stream_lookup_bytes", "memory used to remember closed streams for the user lookup")),
      evicted_(metrics.counter("sse_stream_lookup_evicted_total",
                               "closed streams forgotten because stream.lookup_budget was reached")) {}

void ClosedStreams::add(std::string_view user, ClosedStream stream) {
  User& kept = touch(user);
  auto& streams = kept.streams;
  streams.push_front(std::move(stream));
  charge(kept, kept.bytes + heapBytesOf(streams.front()));
  const auto same_kind = [&](const ClosedStream& other) { return isRoutine(other) == isRoutine(streams.front()); };
  if (std::cmp_greater(std::ranges::count_if(streams, same_kind), kMaxPerKind)) {
    const auto oldest = std::prev(std::find_if(streams.rbegin(), streams.rend(), same_kind).base());
    charge(kept, kept.bytes - heapBytesOf(*oldest));
    streams.erase(oldest);
  }
  evict();
}

void ClosedStreams::setBudget(std::size_t budget) {
  budget_ = budget;
  evict();
}

void ClosedStreams::appendTo(std::vector<ClosedStream>& streams, std::string_view user) const {
  const auto found = by_name_.find(user);
  if (found == by_name_.end()) return;
  streams.insert(streams.end(), found->second->streams.begin(), found->second->streams.end());
}

/// Finds or creates the user, and makes it the last to be evicted.
ClosedStreams::User& ClosedStreams::touch(std::string_view name) {
  if (const auto found = by_name_.find(name); found != by_name_.end()) {
    users_.splice(users_.begin(), users_, found->second);
    return users_.front();
  }
  User& user = users_.emplace_front();
  user.name = name;
  by_name_.emplace(user.name, users_.begin());
  charge(user, kUserOverhead + heapBytesOf(user.name));
  return user;
}

/// Sets the user's memory use, and updates the totals.
void ClosedStreams::charge(User& user, std::size_t bytes) {
  used_.add(static_cast<std::int64_t>(bytes) - static_cast<std::int64_t>(user.bytes));
  bytes_ = bytes_ - user.bytes + bytes;
  user.bytes = bytes;
}

void ClosedStreams::evict() {
  while (bytes_ > budget_) {
    User& user = users_.back();
    evicted_.add(user.streams.size());
    charge(user, 0);
    by_name_.erase(user.name);
    users_.pop_back();
  }
}

}  // namespace sse::stream
