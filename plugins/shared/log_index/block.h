#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// The stored format of the index that finds a channel's events in an event log. A *block* lists, for each channel, the
/// locations of its events in a range of event numbers. Integers are little-endian.
///
///     header      "SLI1", u32 flags, u64 after, u64 upto, u32 lists, u32 continuations, u32 size of the block
///     directory   per list: u32 hash, u32 offset; sorted by hash
///                 per continuation: u32 list, u64 after; sorted by list
///                 u32 checksum of everything before it
///     lists       per location: varint (number - previous number) * 2 + counted
///                               with flag 1 also: varint zigzag(record - number), varint offset, varint size
///                 u32 checksum of the list
///
/// A channel with more than 256 locations has several lists, so that a query reads only a small part of the block. Each
/// list after the first is a *continuation*, which holds event numbers above its `after`.
namespace sse::log_index {

using Hash = std::uint32_t;

/// The event numbers above `after`, up to and including `upto`.
struct Range {
  std::uint64_t after = 0;
  std::uint64_t upto = 0;
  [[nodiscard]] bool empty() const { return upto <= after; }
  [[nodiscard]] bool contains(std::uint64_t number) const { return number > after && number <= upto; }
  bool operator==(const Range&) const = default;
};

/// Where an event is stored. A store that finds events by number leaves `record`, `offset` and `size` at zero.
struct Location {
  std::uint64_t number = 0;  ///< below 2^63
  std::uint64_t record = 0;  ///< identifies the stored record with the event; encodes smallest if close to `number`
  std::uint32_t offset = 0;
  std::uint32_t size = 0;
  bool counted = false;  ///< whether `?last=N` counts the event; set by the index
  bool operator==(const Location&) const = default;
};

/// Hashes channel names and computes checksums for one log. The results are stored, so the algorithm must never change:
/// 64-bit FNV-1a, followed by the finalizer of MurmurHash3. [any]
class Hasher {
 public:
  /// `seed` identifies the log; blocks written with another seed fail their checksum. Only tests reduce `bits`.
  explicit Hasher(std::string_view seed, unsigned bits = 32);
  [[nodiscard]] Hash channel(std::string_view name) const;
  [[nodiscard]] std::uint32_t checksum(std::string_view bytes, std::uint64_t salt) const;

 private:
  std::uint64_t seed_;
  Hash mask_;
};

/// An event's location under one of its channels.
struct Entry {
  Hash hash = 0;
  Location location;
};

/// Encodes a block. `entries` must be all entries in `range`, in ascending order of their numbers. [any]
[[nodiscard]] std::string encodeBlock(const Hasher& hasher, Range range, std::vector<Entry> entries);

/// A part of a stored block that a query must read.
struct Slice {
  /// A group of lists (see Directory::condense) is read as a slice with Entries, followed by one with Lists.
  enum class Content : std::uint8_t { List, Entries, Lists };

  Range block;
  std::uint32_t offset = 0;  ///< in bytes, from the start of the block
  std::uint32_t size = 0;
  std::uint64_t salt = 0;  ///< ties the list's checksum to its directory and its offset
  bool has_records = false;
  Content content = Content::List;
  Hash hash = 0;               ///< for Entries: the hash whose list is wanted
  std::uint32_t checksum = 0;  ///< for Entries, which have no checksum of their own in the store
};

/// Appends the locations in `bytes`, which were read from `slice`. Returns false if they are damaged or incomplete; the
/// appended locations are then meaningless. [any]
[[nodiscard]] bool decodeSlice(const Hasher& hasher, const Slice& slice, std::string_view bytes,
                               std::vector<Location>& locations);

/// The same for the two slices of a group and their two strings of bytes. [any]
[[nodiscard]] bool decodeGroup(const Hasher& hasher, std::span<const Slice, 2> slices,
                               std::span<const std::string, 2> bytes, std::vector<Location>& locations);

enum class Direction : std::uint8_t { Forward, Backward };

/// The part of a block that a node keeps in memory: 8 bytes per list, until it is condensed.
class Directory {
 public:
  static constexpr std::size_t kHeaderSize = 36;
  static constexpr std::size_t kListLength = 256;  ///< maximum number of locations in a list

  /// Returns how many bytes `decode` needs, given at least the first kHeaderSize bytes of a block, or nothing if they
  /// are not a header. The result is not verified by a checksum yet, so do not allocate more than the store holds.
  [[nodiscard]] static std::optional<std::size_t> encodedSize(std::string_view header);
  /// Decodes the start of a block, or a whole one. Returns nothing if it is damaged or belongs to another log.
  [[nodiscard]] static std::optional<Directory> decode(const Hasher& hasher, std::string_view bytes);

  [[nodiscard]] Range range() const { return range_; }
  /// The size of the whole stored block in bytes.
  [[nodiscard]] std::size_t blockSize() const { return block_size_; }
  [[nodiscard]] std::size_t memoryUsage() const;

  /// Keeps one entry for each *group* of up to 128 consecutive lists, and a Bloom filter of their hashes. That needs
  /// about 15% of the memory. A query then reads about 2 kB of the block for each channel that has events there, and
  /// for 3% of the others. Does nothing the second time.
  void condense(const Hasher& hasher);
  /// Reduces a condensed directory to about 2% of its original memory. A query then reads a group for every channel.
  void dropFilter() { filter_ = std::vector<std::uint64_t>(); }
  [[nodiscard]] bool isCondensed() const { return is_condensed_; }

  /// Appends the slices that hold the locations of `hash` in `range`, and returns the range that they cover. The search
  /// starts at the oldest event for Forward and at the newest for Backward. It may stop once the slices hold `limit`
  /// locations, and the result is then smaller than `range`.
  Range select(Hash hash, Range range, Direction direction, std::size_t limit, std::vector<Slice>& slices) const;

 private:
  struct List {
    Hash hash = 0;
    std::uint32_t offset = 0;
  };
  struct Continuation {
    std::uint32_t list = 0;
    std::uint64_t after = 0;
  };
  struct Group {
    std::uint32_t list = 0;   ///< the element of `lists_` that stands for the group, with its first hash and offset
    std::uint32_t first = 0;  ///< the position of its first entry in the stored directory
    std::uint32_t count = 0;
    std::uint32_t checksum = 0;  ///< of its entries
  };

  [[nodiscard]] std::size_t endOfGroup(std::size_t first) const;
  [[nodiscard]] bool selectGroup(Hash hash, std::vector<Slice>& slices) const;
  [[nodiscard]] bool isConsistent(std::size_t lists_offset) const;
  [[nodiscard]] std::uint64_t startOf(std::size_t list) const;
  [[nodiscard]] Range rangeOf(std::size_t list) const;
  [[nodiscard]] Slice sliceOf(std::size_t list) const;

  Range range_;
  std::uint32_t block_size_ = 0;
  std::uint32_t checksum_ = 0;
  bool has_records_ = false;
  bool is_condensed_ = false;
  std::vector<List> lists_;
  std::vector<Continuation> continuations_;
  std::vector<Group> groups_;
  std::vector<std::uint64_t> filter_;  ///< each hash sets four bits of one word
};

}  // namespace sse::log_index
