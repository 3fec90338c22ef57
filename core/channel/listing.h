#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "channel/parts.h"
#include "channel/reading.h"

namespace sse::channel {

/// Provides channel lists and totals for operators and peers. Owned by the journal.
///
/// Publishes need the journal's lock, so a scan holds it for only a slice of the channels at a time, and sleeps between
/// slices. Call `each` and `page` only on worker threads.
class Listing {
 public:
  explicit Listing(const Parts& parts) : parts_(parts) {}

  /// Calls `visit` for every channel, with the lock held. If the channel index grows during the scan, calls `restart`
  /// and starts again. [worker]
  void each(const std::function<void()>& restart, const std::function<void(const StoredLog&)>& visit) const;
  /// Returns up to `max` channels that are in use or have history, sorted by name and starting after `after`. [worker]
  [[nodiscard]] std::vector<Listed> page(std::string_view after, std::size_t max) const;
  /// Returns nullopt if the channel is unknown. [any]
  [[nodiscard]] std::optional<Listed> find(std::string_view channel) const;
  /// Returns a channel's last `max` retained entries, oldest first, omitting hidden ones and marks without data. [any]
  [[nodiscard]] std::vector<EntryRef> newest(std::string_view channel, std::uint32_t max) const;
  /// Returns true if the journal has new entries that event loop `loop` has not fetched with Journal::takeNews. [any]
  [[nodiscard]] bool hasNews(unsigned loop) const;
  /// [any]
  [[nodiscard]] Totals totals() const;

 private:
  const Parts& parts_;
};

}  // namespace sse::channel
