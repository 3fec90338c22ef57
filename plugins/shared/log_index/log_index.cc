#include "shared/log_index/log_index.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace sse::log_index {
namespace {

Range intersection(Range a, Range b) { return {std::max(a.after, b.after), std::min(a.upto, b.upto)}; }

/// Estimates how many locations a slice holds. A group usually has none that are wanted, but reading it has a cost.
std::size_t estimatedLength(const Slice& slice) {
  return slice.content == Slice::Content::List ? 1 + slice.size / (slice.has_records ? 16 : 8) : 2;
}

}  // namespace

Candidates resolve(const Hasher& hasher, Plan plan, std::span<const std::string> bytes) {
  auto locations = std::move(plan.locations);
  const auto start = plan.direction == Direction::Forward ? plan.range.after : plan.range.upto;
  for (std::span<const Slice> slices = plan.slices; !slices.empty();) {
    const bool is_group = slices.front().content == Slice::Content::Entries;
    const std::size_t count = is_group ? 2 : 1;
    const bool is_intact =
        count <= bytes.size() && (is_group ? decodeGroup(hasher, slices.first<2>(), bytes.first<2>(), locations)
                                           : decodeSlice(hasher, slices.front(), bytes.front(), locations));
    if (!is_intact) return {{start, start}, {}, slices.front().block};
    slices = slices.subspan(count);
    bytes = bytes.subspan(count);
  }
  std::erase_if(locations, [&](const Location& each) { return !plan.range.contains(each.number); });
  std::ranges::sort(locations, {}, &Location::number);
  const auto duplicates = std::ranges::unique(locations, {}, &Location::number);
  locations.erase(duplicates.begin(), duplicates.end());
  if (plan.direction == Direction::Backward) std::ranges::reverse(locations);
  if (locations.size() > plan.limit) {
    locations.resize(plan.limit);
    if (plan.direction == Direction::Forward) {
      plan.range.upto = locations.back().number;
    } else {
      plan.range.after = locations.back().number - 1;
    }
  }
  return {plan.range, std::move(locations), std::nullopt};
}

void LogIndex::restartTail(std::uint64_t number) {
  tail_.dropUpTo(std::max(number, tail().upto));
  shortenTail();
}

void LogIndex::trim(std::uint64_t lost) {
  if (lost <= lost_) return;
  lost_ = lost;
  while (!blocks_.empty() && blocks_.begin()->first <= lost) erase(blocks_.begin());
  tail_.dropUpTo(lost);
  shortenTail();
}

std::optional<Block> LogIndex::nextBlock() const {
  const auto upto = tail_.completeUpTo();
  if (!upto) return std::nullopt;
  // A block for a later range may have been added already. End the new block where that one starts, so that no event is
  // indexed twice.
  const auto later = blocks_.upper_bound(tail().after);
  return tail_.encode(later == blocks_.end() ? *upto : std::min(*upto, later->second.range().after));
}

void LogIndex::addBlock(Directory directory) {
  const auto range = directory.range();
  if (range.upto <= lost_) return;
  const auto next = blocks_.lower_bound(range.upto);
  if (next != blocks_.end() && next->second.range().after <= range.after && next->second.range() != range) return;
  for (auto block = blocks_.upper_bound(range.after); block != blocks_.end() && block->first <= range.upto;)
    block = block->second.range().after >= range.after ? erase(block) : std::next(block);
  directory_bytes_ += directory.memoryUsage();
  blocks_.emplace(range.upto, std::move(directory));
  condenseIfNeeded();  // while the tail still has the size to which it will grow again
  shortenTail();
}

void LogIndex::limitMemory(std::size_t bytes) {
  max_bytes_ = bytes;
  tail_.limitMemory(bytes / 2);
  condenseIfNeeded();
}

/// Starts with the oldest blocks, because most readers want recent events.
void LogIndex::condenseIfNeeded() {
  // A burst can make the tail exceed its half for a moment, whereas condensing cannot be undone.
  const std::size_t room = max_bytes_ - std::min(tail_.memoryUsage(), max_bytes_ / 2);
  const auto shrink_with = [&](auto step) {
    for (auto block = blocks_.begin(); block != blocks_.end() && directory_bytes_ > room; ++block) {
      directory_bytes_ -= block->second.memoryUsage();
      step(block->second);
      directory_bytes_ += block->second.memoryUsage();
    }
  };
  shrink_with([this](Directory& directory) { directory.condense(hasher_); });
  shrink_with([](Directory& directory) { directory.dropFilter(); });
}

std::size_t LogIndex::condensedCount() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(blocks_, [](const auto& block) { return block.second.isCondensed(); }));
}

void LogIndex::discard(Range block) {
  const auto found = blocks_.find(block.upto);
  if (found != blocks_.end() && found->second.range() == block) erase(found);
}

LogIndex::Blocks::iterator LogIndex::erase(Blocks::iterator block) {
  directory_bytes_ -= block->second.memoryUsage();
  return blocks_.erase(block);
}

/// Drops events from the start of the tail as long as stored blocks cover them.
void LogIndex::shortenTail() {
  for (auto block = blocks_.upper_bound(tail().after);
       block != blocks_.end() && block->second.range().after <= tail().after; ++block)
    tail_.dropUpTo(block->first);
}

std::optional<Range> LogIndex::firstMissing() const {
  for (auto covered = lost_; covered < tail().after;) {
    const auto segment = segmentAt(covered + 1);
    if (segment.source == Source::Missing) return segment.range;
    covered = segment.range.upto;
  }
  return std::nullopt;
}

std::vector<Hash> LogIndex::hashesOf(std::span<const std::string> channels) const {
  std::vector<Hash> hashes{hasher_.channel({})};
  for (const auto& channel : channels) hashes.push_back(hasher_.channel(channel));
  std::ranges::sort(hashes);
  hashes.erase(std::ranges::unique(hashes).begin(), hashes.end());
  return hashes;
}

LogIndex::Segment LogIndex::segmentAt(std::uint64_t number) const {
  if (number <= lost_) return {Source::Trimmed, {0, lost_}};
  const auto next = blocks_.lower_bound(number);
  if (next != blocks_.end() && next->second.range().contains(number))
    return {Source::Block, next->second.range(), &next->second};
  const Range between{next == blocks_.begin() ? lost_ : std::prev(next)->first,
                      next == blocks_.end() ? UINT64_MAX : next->second.range().after};
  if (tail().contains(number)) return {Source::Tail, intersection(between, tail())};
  const auto outside = number <= tail().after ? Range{0, tail().after} : Range{tail().upto, UINT64_MAX};
  return {Source::Missing, intersection(between, outside)};
}

/// Adds what `segment` has in `range` to the plan. Returns the part of `range` for which the plan is now complete.
Range LogIndex::collect(const Segment& segment, Range range, const Query& query, Plan& plan) const {
  for (const auto hash : query.hashes) {
    if (segment.source == Source::Tail) range = tail_.find(hash, range, query.direction, query.limit, plan.locations);
    if (segment.source == Source::Block)
      range = segment.directory->select(hash, range, query.direction, query.limit, plan.slices);
  }
  return range;
}

Plan LogIndex::plan(const Query& query) const {
  const bool forward = query.direction == Direction::Forward;
  Plan plan;
  plan.limit = query.limit;
  plan.direction = query.direction;
  auto rest = query.range;
  std::size_t estimate = 0;
  for (bool done = false; !done && !rest.empty();) {
    const auto segment = segmentAt(forward ? rest.after + 1 : rest.upto);
    if (segment.source == Source::Missing) {
      if (rest != query.range) break;
      plan.scan = true;
    }
    const auto wanted = intersection(segment.range, rest);
    auto counted = plan.slices.size();
    const auto covered = collect(segment, wanted, query, plan);
    for (; counted < plan.slices.size(); ++counted) estimate += estimatedLength(plan.slices[counted]);
    rest = forward ? Range{covered.upto, rest.upto} : Range{rest.after, covered.after};
    done = plan.scan || covered != wanted || estimate + plan.locations.size() >= query.limit;
  }
  plan.range = forward ? Range{query.range.after, rest.after} : Range{rest.upto, query.range.upto};
  if (query.range.empty()) plan.range = query.range;
  return plan;
}

}  // namespace sse::log_index
