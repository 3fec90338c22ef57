#pragma once

#include <cstddef>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "sse/metrics.h"
#include "stream/stream_record.h"

namespace sse::stream {

/// Keeps each user's latest closed streams within a memory budget. When it is full, it evicts the user whose last
/// stream closed longest ago. Owned by a Streamer, and used only on its loop.
class ClosedStreams {
 public:
  /// A user has up to this many streams with a gap or an abnormal end, and as many others. Polls and ordinary
  /// reconnects therefore do not evict the stream that explains a problem.
  static constexpr std::size_t kMaxPerKind = 10;

  explicit ClosedStreams(Metrics& metrics);

  void add(std::string_view user, ClosedStream stream);
  /// Sets the limit in bytes, which is initially 0, and evicts what exceeds it.
  void setBudget(std::size_t budget);
  /// Appends the user's streams to `streams`, most recently closed first.
  void appendTo(std::vector<ClosedStream>& streams, std::string_view user) const;
  /// Returns the estimated memory use, including the allocator's overhead.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  struct User {
    std::string name;
    std::list<ClosedStream> streams;  ///< most recently closed first
    std::size_t bytes = 0;
  };

  User& touch(std::string_view name);
  void charge(User& user, std::size_t bytes);
  void evict();

  Gauge& used_;
  Counter& evicted_;
  std::list<User> users_;  ///< most recently added to first
  std::unordered_map<std::string_view, std::list<User>::iterator> by_name_;
  std::size_t bytes_ = 0;
  std::size_t budget_ = 0;
};

}  // namespace sse::stream
