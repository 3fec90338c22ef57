#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <utility>

#include "http/types.h"

namespace sse::access {

/// Limits each publisher's *writers*: the open `PUT` requests that write runs. A publisher may have
/// `limits.writers_per_identity` of them. A writer buffers each line of its body until the line is complete. All
/// publishers share `limits.unfinished_lines` bytes for these buffers, and one publisher may use half of that. Another
/// instance limits unusually large or slow request bodies by client address.
///
/// Shared by all loops and guarded by one mutex. It must outlive its Place objects.
class WriterQuota {
 public:
  struct Limits {
    std::size_t writers = 20'000;
    std::size_t bytes = 64 << 20;
  };
  static constexpr std::size_t kMinShare = 64 << 10;  ///< bytes guaranteed to each publisher, whatever the others use

  /// One writer's slot in the quota. The destructor releases the slot and its bytes. [one thread]
  class Place final : public http::BodyRoom {
   public:
    Place(WriterQuota& quota, std::string who) : quota_(quota), who_(std::move(who)) {}
    ~Place() override;
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

    /// Sets the size of the writer's unfinished line. Returns false if that would exceed the quota.
    [[nodiscard]] bool resize(std::size_t bytes) override;

   private:
    WriterQuota& quota_;
    const std::string who_;
    std::size_t bytes_ = 0;
  };

  /// Changes the limits. Existing writers keep what they have reserved. [any]
  void set(const Limits& limits);
  /// Reserves a slot for one more writer of `who`, which is an identity or address as encoded by RateLimit. Returns
  /// null if that publisher has reached its limit, or already has `max_writers`. [any]
  [[nodiscard]] std::unique_ptr<Place> enter(const std::string& who, std::size_t max_writers = SIZE_MAX);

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
