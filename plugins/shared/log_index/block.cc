#include "shared/log_index/block.h"

#include <algorithm>
#include <utility>

namespace sse::log_index {
namespace {

constexpr std::string_view kMagic = "SLI1";
constexpr std::uint32_t kHasRecords = 1;
constexpr std::size_t kListSize = 8;
constexpr std::size_t kContinuationSize = 12;
constexpr std::size_t kChecksumSize = 4;

std::uint64_t hashBytes(std::uint64_t state, std::string_view bytes) {
  for (const char byte : bytes) state = (state ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
  state = (state ^ (state >> 33)) * 0xff51afd7ed558ccd;
  state = (state ^ (state >> 33)) * 0xc4ceb9fe1a85ec53;
  return state ^ (state >> 33);
}

template <typename Integer>
void putFixed(std::string& out, Integer value) {
  for (std::size_t i = 0; i < sizeof value; ++i) out.push_back(static_cast<char>(value >> (8 * i)));
}

/// The caller has checked that `bytes` is long enough.
template <typename Integer>
Integer takeFixed(std::string_view& bytes) {
  Integer value = 0;
  for (std::size_t i = 0; i < sizeof value; ++i) value |= Integer{static_cast<unsigned char>(bytes[i])} << (8 * i);
  bytes.remove_prefix(sizeof value);
  return value;
}

void putVarint(std::string& out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

bool takeVarint(std::string_view& bytes, std::uint64_t& value) {
  value = 0;
  for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

void putLocation(std::string& out, const Location& location, std::uint64_t previous, bool has_records) {
  putVarint(out, (location.number - previous) * 2 + (location.counted ? 1 : 0));
  if (!has_records) return;
  const auto distance = location.record - location.number;
  putVarint(out, (distance << 1) ^ (0 - (distance >> 63)));
  putVarint(out, location.offset);
  putVarint(out, location.size);
}

bool takeRecord(std::string_view& bytes, Location& location) {
  std::uint64_t zigzag = 0;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  if (!takeVarint(bytes, zigzag) || !takeVarint(bytes, offset) || !takeVarint(bytes, size)) return false;
  location.record = location.number + ((zigzag >> 1) ^ (0 - (zigzag & 1)));
  location.offset = static_cast<std::uint32_t>(offset);
  location.size = static_cast<std::uint32_t>(size);
  return offset <= UINT32_MAX && size <= UINT32_MAX;
}

std::uint64_t listSalt(std::uint32_t directory_checksum, std::size_t offset) {
  return std::uint64_t{directory_checksum} << 32 | offset;
}

/// Removes the checksum from the end of `bytes`, and returns it if it is correct.
std::optional<std::uint32_t> verify(const Hasher& hasher, std::string_view& bytes, std::uint64_t salt) {
  auto trailer = bytes.substr(bytes.size() - kChecksumSize);
  bytes.remove_suffix(kChecksumSize);
  const auto stored = takeFixed<std::uint32_t>(trailer);
  return stored == hasher.checksum(bytes, salt) ? std::optional(stored) : std::nullopt;
}

std::size_t filterWordOf(Hash hash, std::size_t words) { return (std::uint64_t{hash} * words) >> 32; }

/// The word depends on the high bits of the hash, so the bits within it come from a product that mixes in the low ones.
std::uint64_t filterBitsOf(Hash hash) {
  const std::uint64_t mixed = hash * 0x9e3779b97f4a7c15;
  std::uint64_t bits = 0;
  for (const unsigned shift : {40U, 46U, 52U, 58U}) bits |= std::uint64_t{1} << ((mixed >> shift) & 63U);
  return bits;
}

/// The lists of a block before their checksums are known. Each list is followed by room for its checksum.
struct EncodedLists {
  std::string bytes;
  std::vector<std::pair<Hash, std::size_t>> starts;
  std::string continuations;
};

EncodedLists encodeLists(const std::vector<Entry>& sorted, std::uint64_t after, bool has_records) {
  EncodedLists lists;
  for (std::size_t i = 0; i < sorted.size();) {
    const auto hash = sorted[i].hash;
    if (i > 0 && sorted[i - 1].hash == hash) {
      putFixed(lists.continuations, static_cast<std::uint32_t>(lists.starts.size()));
      putFixed(lists.continuations, sorted[i - 1].location.number);
    }
    lists.starts.emplace_back(hash, lists.bytes.size());
    const auto end = std::min(sorted.size(), i + Directory::kListLength);
    for (auto previous = after; i < end && sorted[i].hash == hash; previous = sorted[i++].location.number)
      putLocation(lists.bytes, sorted[i].location, previous, has_records);
    lists.bytes.append(kChecksumSize, '\0');
  }
  return lists;
}

}  // namespace

Hasher::Hasher(std::string_view seed, unsigned bits)
    : seed_(hashBytes(0xcbf29ce484222325 + bits, seed)), mask_(static_cast<Hash>((std::uint64_t{1} << bits) - 1)) {}

Hash Hasher::channel(std::string_view name) const { return static_cast<Hash>(hashBytes(seed_, name)) & mask_; }

std::uint32_t Hasher::checksum(std::string_view bytes, std::uint64_t salt) const {
  return static_cast<std::uint32_t>(hashBytes(hashBytes(seed_ ^ salt, {}), bytes));
}

std::string encodeBlock(const Hasher& hasher, Range range, std::vector<Entry> entries) {
  std::ranges::sort(entries, {}, [](const Entry& entry) { return std::pair(entry.hash, entry.location.number); });
  const bool has_records = std::ranges::any_of(entries, [](const Entry& entry) {
    return entry.location.record != 0 || entry.location.offset != 0 || entry.location.size != 0;
  });
  const auto lists = encodeLists(entries, range.after, has_records);
  const auto base =
      Directory::kHeaderSize + lists.starts.size() * kListSize + lists.continuations.size() + kChecksumSize;

  std::string block(kMagic);
  block.reserve(base + lists.bytes.size());
  putFixed(block, has_records ? kHasRecords : 0);
  putFixed(block, range.after);
  putFixed(block, range.upto);
  putFixed(block, static_cast<std::uint32_t>(lists.starts.size()));
  putFixed(block, static_cast<std::uint32_t>(lists.continuations.size() / kContinuationSize));
  putFixed(block, static_cast<std::uint32_t>(base + lists.bytes.size()));
  for (const auto& [hash, start] : lists.starts) {
    putFixed(block, hash);
    putFixed(block, static_cast<std::uint32_t>(base + start));
  }
  block += lists.continuations;
  const auto checksum = hasher.checksum(block, 0);
  putFixed(block, checksum);

  for (std::size_t i = 0; i < lists.starts.size(); ++i) {
    const auto start = lists.starts[i].second;
    const auto end = i + 1 < lists.starts.size() ? lists.starts[i + 1].second : lists.bytes.size();
    const auto list = std::string_view(lists.bytes).substr(start, end - start - kChecksumSize);
    block += list;
    putFixed(block, hasher.checksum(list, listSalt(checksum, base + start)));
  }
  return block;
}

bool decodeSlice(const Hasher& hasher, const Slice& slice, std::string_view bytes, std::vector<Location>& locations) {
  if (bytes.size() != slice.size || bytes.size() <= kChecksumSize || !verify(hasher, bytes, slice.salt)) return false;
  for (auto number = slice.block.after; !bytes.empty();) {
    std::uint64_t value = 0;
    if (!takeVarint(bytes, value) || value / 2 == 0 || value / 2 > slice.block.upto - number) return false;
    number += value / 2;
    auto& location = locations.emplace_back(Location{.number = number, .counted = value % 2 == 1});
    if (slice.has_records && !takeRecord(bytes, location)) return false;
  }
  return true;
}

bool decodeGroup(const Hasher& hasher, std::span<const Slice, 2> slices, std::span<const std::string, 2> bytes,
                 std::vector<Location>& locations) {
  const Slice& lists = slices[1];
  std::string_view entries = bytes[0];
  if (entries.size() != slices[0].size || bytes[1].size() != lists.size) return false;
  if (hasher.checksum(entries, slices[0].salt) != slices[0].checksum) return false;
  while (!entries.empty()) {
    const auto hash = takeFixed<Hash>(entries);
    const auto offset = takeFixed<std::uint32_t>(entries);
    if (hash != slices[0].hash) continue;
    auto end = lists.offset + lists.size;
    if (!entries.empty()) {
      entries.remove_prefix(sizeof(Hash));
      end = takeFixed<std::uint32_t>(entries);
    }
    const auto skipped = offset - lists.offset;
    if (skipped > lists.size) return false;
    const Slice list{lists.block, offset, end - offset, lists.salt + skipped, lists.has_records};
    return decodeSlice(hasher, list, std::string_view(bytes[1]).substr(skipped, list.size), locations);
  }
  return true;
}

std::optional<std::size_t> Directory::encodedSize(std::string_view header) {
  constexpr std::size_t kCountsOffset = 24;
  if (header.size() < kHeaderSize || !header.starts_with(kMagic)) return std::nullopt;
  header.remove_prefix(kCountsOffset);
  const std::uint64_t lists = takeFixed<std::uint32_t>(header);
  const std::uint64_t continuations = takeFixed<std::uint32_t>(header);
  const auto size = kHeaderSize + lists * kListSize + continuations * kContinuationSize + kChecksumSize;
  return size <= takeFixed<std::uint32_t>(header) ? std::optional(size) : std::nullopt;
}

std::optional<Directory> Directory::decode(const Hasher& hasher, std::string_view bytes) {
  const auto size = encodedSize(bytes);
  if (!size || *size > bytes.size()) return std::nullopt;
  bytes = bytes.substr(0, *size);
  const auto checksum = verify(hasher, bytes, 0);
  if (!checksum) return std::nullopt;
  bytes.remove_prefix(kMagic.size());

  Directory directory;
  const auto flags = takeFixed<std::uint32_t>(bytes);
  directory.checksum_ = *checksum;
  directory.has_records_ = flags == kHasRecords;
  directory.range_ = {takeFixed<std::uint64_t>(bytes), takeFixed<std::uint64_t>(bytes)};
  directory.lists_.resize(takeFixed<std::uint32_t>(bytes));
  directory.continuations_.resize(takeFixed<std::uint32_t>(bytes));
  directory.block_size_ = takeFixed<std::uint32_t>(bytes);
  for (auto& list : directory.lists_) list = {takeFixed<Hash>(bytes), takeFixed<std::uint32_t>(bytes)};
  for (auto& each : directory.continuations_) each = {takeFixed<std::uint32_t>(bytes), takeFixed<std::uint64_t>(bytes)};
  if (flags > kHasRecords || !directory.isConsistent(*size)) return std::nullopt;
  return directory;
}

/// Checks what `select` relies on, because a correct checksum does not prove that the writer was correct.
bool Directory::isConsistent(std::size_t lists_offset) const {
  if (range_.empty()) return false;
  auto continuation = continuations_.begin();
  auto start = range_.after;
  for (std::size_t i = 0; i < lists_.size(); ++i) {
    const std::size_t end = i + 1 < lists_.size() ? lists_[i + 1].offset : block_size_;
    if (lists_[i].offset != lists_offset || end <= lists_offset + kChecksumSize) return false;
    lists_offset = end;
    if (i == 0 || lists_[i].hash > lists_[i - 1].hash) {
      start = range_.after;
      continue;
    }
    if (lists_[i].hash < lists_[i - 1].hash || continuation == continuations_.end() || continuation->list != i ||
        continuation->after <= start || continuation->after >= range_.upto)
      return false;
    start = (continuation++)->after;
  }
  return continuation == continuations_.end() && lists_offset == block_size_;
}

std::size_t Directory::memoryUsage() const {
  return sizeof(Directory) + lists_.size() * sizeof(List) + continuations_.size() * sizeof(Continuation) +
         groups_.size() * sizeof(Group) + filter_.size() * sizeof(std::uint64_t);
}

/// A channel with several lists belongs to no group, so that `select` can still choose among them.
std::size_t Directory::endOfGroup(std::size_t first) const {
  constexpr std::size_t kMaxLists = 128;
  constexpr std::size_t kMaxBytes = 2048;
  const auto is_only_list = [this](std::size_t list) { return rangeOf(list) == range_; };
  auto end = first + 1;
  if (!is_only_list(first)) return end;
  const auto last = std::min(lists_.size(), first + kMaxLists);
  while (end < last && is_only_list(end) && lists_[end].offset - lists_[first].offset < kMaxBytes) ++end;
  return end;
}

void Directory::condense(const Hasher& hasher) {
  if (std::exchange(is_condensed_, true)) return;
  constexpr std::size_t kListsPerWord = 8;
  filter_.resize(lists_.size() / kListsPerWord + 1);
  for (const auto& list : lists_) filter_[filterWordOf(list.hash, filter_.size())] |= filterBitsOf(list.hash);

  std::vector<List> kept;
  auto continuations = continuations_;
  auto continuation = continuations.begin();
  for (std::size_t first = 0, end = 0; first < lists_.size(); first = end) {
    end = endOfGroup(first);
    const auto list = static_cast<std::uint32_t>(kept.size());
    kept.push_back(lists_[first]);
    if (continuation != continuations.end() && continuation->list == first) (continuation++)->list = list;
    if (end - first == 1) continue;
    std::string entries;
    for (auto i = first; i < end; ++i) {
      putFixed(entries, lists_[i].hash);
      putFixed(entries, lists_[i].offset);
    }
    groups_.push_back({list, static_cast<std::uint32_t>(first), static_cast<std::uint32_t>(end - first),
                       hasher.checksum(entries, checksum_)});
  }
  lists_ = std::move(kept);
  continuations_ = std::move(continuations);
  lists_.shrink_to_fit();
  groups_.shrink_to_fit();
}

/// Returns false if `hash` cannot be in any group.
bool Directory::selectGroup(Hash hash, std::vector<Slice>& slices) const {
  if (groups_.empty()) return false;
  const auto next = std::ranges::upper_bound(lists_, hash, {}, &List::hash);
  if (next == lists_.begin()) return false;
  const auto list = static_cast<std::size_t>(next - lists_.begin()) - 1;
  const auto group = std::ranges::lower_bound(groups_, list, {}, &Group::list);
  if (group == groups_.end() || group->list != list) return false;
  slices.push_back({.block = range_,
                    .offset = static_cast<std::uint32_t>(kHeaderSize + group->first * kListSize),
                    .size = static_cast<std::uint32_t>(group->count * kListSize),
                    .salt = checksum_,
                    .content = Slice::Content::Entries,
                    .hash = hash,
                    .checksum = group->checksum});
  slices.emplace_back(sliceOf(list)).content = Slice::Content::Lists;
  return true;
}

std::uint64_t Directory::startOf(std::size_t list) const {
  if (list == 0 || lists_[list - 1].hash != lists_[list].hash) return range_.after;
  return std::ranges::lower_bound(continuations_, list, {}, &Continuation::list)->after;
}

Range Directory::rangeOf(std::size_t list) const {
  const bool continued = list + 1 < lists_.size() && lists_[list + 1].hash == lists_[list].hash;
  return {startOf(list), continued ? startOf(list + 1) : range_.upto};
}

Slice Directory::sliceOf(std::size_t list) const {
  const auto offset = lists_[list].offset;
  const auto end = list + 1 < lists_.size() ? lists_[list + 1].offset : block_size_;
  return {range_, offset, end - offset, listSalt(checksum_, offset), has_records_};
}

Range Directory::select(Hash hash, Range range, Direction direction, std::size_t limit,
                        std::vector<Slice>& slices) const {
  if (!filter_.empty() && (filterBitsOf(hash) & ~filter_[filterWordOf(hash, filter_.size())]) != 0) return range;
  if (selectGroup(hash, slices)) return range;
  const auto found = std::ranges::equal_range(lists_, hash, {}, &List::hash);
  auto first = static_cast<std::size_t>(found.begin() - lists_.begin());
  auto end = first + found.size();
  while (first < end && rangeOf(first).upto <= range.after) ++first;
  while (first < end && rangeOf(end - 1).after >= range.upto) --end;
  // Select one more list than `limit` needs, because only a part of the first one may be in the range.
  const auto needed = (limit - 1) / kListLength + 2;
  if (end - first > needed && direction == Direction::Forward) {
    end = first + needed;
    range.upto = rangeOf(end - 1).upto;
  } else if (end - first > needed) {
    first = end - needed;
    range.after = rangeOf(first).after;
  }
  for (; first < end; ++first) slices.push_back(sliceOf(first));
  return range;
}

}  // namespace sse::log_index
