#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <utility>

#include "http/types.h"

namespace sse::access {

/// What the open `PUT`s of each publisher may take: `limits.writers_per_identity` of them, and for their unfinished
/// lines half of `limits.unfinished_lines`, which all publishers share. Shared by all loops, one mutex. Outlives its
/// places. A second one counts the bodies that are larger or slower than usual, by their address.
class WriterQuota {
 public:
  struct Limits {
    std::size_t writers = 20'000;
    std::size_t bytes = 64 << 20;
  };
  static constexpr std::size_t kLeastShare = 64 << 10;  ///< bytes that each publisher gets, whatever the others hold

  /// What one writer has taken, until it is destroyed. [one thread]
  class Place final : public http::BodyRoom {
   public:
    Place(WriterQuota& quota, std::string who) : quota_(quota), who_(std::move(who)) {}
    ~Place() override;
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

    /// Its unfinished line has so many bytes now. False if there is no room for them.
    [[nodiscard]] bool resize(std::size_t bytes) override;

   private:
    WriterQuota& quota_;
    const std::string who_;
    std::size_t bytes_ = 0;
  };

  /// From now on. [any]
  void set(const Limits& limits);
  /// A place for one more writer of `who`, a name as RateLimit gives it; null if it has all. [any]
  [[nodiscard]] std::unique_ptr<Place> enter(const std::string& who);

 private:
  struct Use {
    std::size_t writers = 0;
    std::size_t bytes = 0;
  };

  std::mutex mutex_;
  Limits limits_;
  std::unordered_map<std::string, Use> uses_;
  std::size_t bytes_ = 0;
};

}  // namespace sse::access
