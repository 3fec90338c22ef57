#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/mutex.h"
#include "channel/entry.h"
#include "sse/metrics.h"
#include "sse/result.h"

/// Streams in gzip (RFC 1952, RFC 1951) that share their bytes. gzip points back into what a client got last, and that
/// differs from client to client. So a comment with the dictionary follows each compressed event. Then the last bytes
/// of all clients are the same, and the next event may point into them. Decision 0019 has the reasons.
namespace sse::stream {

/// A piece of a gzip stream, ready for any client. Never changes; any thread may read it.
struct Packed {
  channel::EntryRef frame;   ///< its bytes, as `block()` and `chunk()`
  std::uint32_t size = 0;    ///< of the text in it
  std::uint32_t crc = 0;     ///< of that text
  std::uint32_t shift = 0;   ///< moves a checksum past that many bytes
  std::uint32_t needs = 0;   ///< the dictionary that has to come right before it; 0: none
  std::uint32_t leaves = 0;  ///< the dictionary that it ends with; 0: none
};

/// What one gzip stream has had. Owned by the stream's Streamer, lives on its loop.
struct GzipState {
  std::uint32_t crc = 0;
  std::uint32_t size = 0;
  std::uint32_t dictionary = 0;  ///< that its text ends with; 0: none

  [[nodiscard]] bool takes(const Packed& packed) const { return packed.needs == 0 || packed.needs == dictionary; }
  void add(const Packed& packed);
  /// The last bytes of the stream.
  [[nodiscard]] std::string trailer() const;
};

/// The first bytes of the stream.
inline constexpr std::string_view kGzipHeader{"\x1f\x8b\x08\0\0\0\0\0\0\xff", 10};

/// The examples in the file of `stream.dictionary`, as one line; empty without a file. [any]
Result<std::string> readDictionary(const std::string& path);

/// Packs each event once for all streams of a node, and keeps the newest results. Shared by the settings of all loops;
/// a reload makes a new one. [any]
class Packer {
 public:
  /// Bytes of the events that are kept, together with their packed forms.
  static constexpr std::size_t kMostKept = 32UL << 20;

  /// An event is compressed if at least `least_readers` get it. `tag` is the one in this node's ids.
  Packer(std::string_view examples, Tag tag, std::uint32_t least_readers, Metrics& metrics);

  /// The entry's `block()`, or with `plain` its `plainBlock()`. For few `readers` it is only wrapped, unless it was
  /// compressed already.
  std::shared_ptr<const Packed> pack(const channel::EntryRef& entry, bool plain, std::uint32_t readers);
  /// The dictionary alone: for a stream that does not take the next event yet.
  [[nodiscard]] const Packed& dictionary() const { return dictionary_; }
  /// Lines for one stream alone, such as a heartbeat. They are not compressed, and count as sent in `state`.
  std::string wrap(std::string_view lines, GzipState& state) const;

 private:
  struct Forms;
  std::shared_ptr<Forms> formsOf(const channel::EntryRef& entry, bool plain);

  const std::string comment_;  ///< empty: there is no dictionary
  const std::uint32_t least_readers_;
  Packed dictionary_;
  Counter& compressed_;
  Counter& stored_;
  base::Mutex mutex_;
  std::unordered_map<std::uintptr_t, std::shared_ptr<Forms>> kept_ SSE_GUARDED_BY(mutex_);
  std::deque<std::uintptr_t> order_ SSE_GUARDED_BY(mutex_);  ///< the oldest first
  std::size_t bytes_ SSE_GUARDED_BY(mutex_) = 0;
};

}  // namespace sse::stream
