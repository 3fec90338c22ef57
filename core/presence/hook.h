#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "presence/presence.h"
#include "sse/host.h"
#include "sse/standing_warnings.h"

namespace sse::presence {

/// Reports joins and leaves to an endpoint in Pusher's webhook format. Owned by the node and used on the control
/// thread.
///
/// Every node records every change, but normally only the node with the lowest tag (its epoch) sends them. A node skips
/// a change if a linked node with a lower tag also knows of it. If the sender is lost, the next node sends the changes
/// that it recorded during the last kMemory. If a node with a lower tag joins, the previous sender still sends the
/// earlier changes.
class Hook final : public Watcher {
 public:
  static constexpr Duration kMemory{60'000};
  static constexpr Duration kVacant{5'000};       ///< how long a channel must be empty to be reported as vacated
  static constexpr Duration kTimeout{300'000};    ///< how long a request that the endpoint rejects is retried
  static constexpr std::size_t kBatch = 100;      ///< maximum number of changes per request
  static constexpr std::size_t kLimit = 100'000;  ///< maximum number of buffered changes; the oldest is dropped

  struct Settings {
    std::string url;
    std::string key;
    std::string secret;
    std::string ca_file;
    Duration timeout;
    std::size_t max_reported;  ///< joins and leaves are not sent for channels with more clients (presence.events)
  };
  /// Validates the settings without opening a connection. `host` and `presence` must outlive the hook.
  static Result<std::unique_ptr<Hook>> create(Host& host, const Presence& presence, Settings settings);
  Hook(Host& host, const Presence& presence, std::unique_ptr<HttpClient> client, Settings settings);

  void moved(const Move& move, std::optional<Clock::time_point> known_from) override;
  void lost() override;

 private:
  struct Change {
    const char* name;
    std::string channel;
    std::string user;  ///< empty for channel_occupied and channel_vacated
    bool here;
    Clock::time_point known_from;  ///< nodes that were linked at this time also know of the change
    Clock::time_point at = {};
    bool done = false;  ///< sent or dropped
  };
  struct Channel {
    std::size_t members = 0;
    Clock::time_point emptied_at = {};
  };

  void note(Change change);
  void tick();
  void vacate();
  void forgetOld();
  [[nodiscard]] bool isDue(const Change& change) const;
  void send();
  void answered(const Result<HttpAnswer>& answer, const std::vector<std::uint64_t>& numbers);
  [[nodiscard]] Clock::time_point now() const { return host_.loop().now(); }

  Host& host_;
  const Presence& presence_;
  const std::unique_ptr<HttpClient> client_;
  const Settings settings_;
  Counter& sent_;
  Counter& dropped_;
  Counter& failures_;
  std::map<std::string, Channel> channels_;  ///< the channels that are considered occupied
  std::deque<Change> emptied_;               ///< channel_vacated events that are being delayed by kVacant
  std::deque<Change> changes_;
  std::uint64_t first_ = 0;  ///< sequence number of the front of `changes_`
  std::uint64_t next_ = 0;   ///< changes before this number are done or left to another node
  bool sending_ = false;
  std::optional<Clock::time_point> failing_since_;  ///< since when the next batch has been failing
  Duration pause_{};
  Clock::time_point paused_until_{};
  Clock::time_point ready_at_ = Clock::time_point::max();
  StandingWarnings warnings_;
  Registration timer_;
  Registration state_;
};

}  // namespace sse::presence
