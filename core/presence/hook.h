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

/// Tells an endpoint who came and went, as Pusher's webhooks do. Owned by the node, lives on the control thread.
///
/// Every node notes every change of the list. It sends those that no linked node with a lower tag knows of. So one node
/// sends as a rule. If that one is lost, the next sends what it has noted in the last kMemory. If a node with a lower
/// tag comes, the sender still sends what happened before.
class Hook final : public Watcher {
 public:
  static constexpr Duration kMemory{60'000};
  static constexpr Duration kVacant{5'000};      ///< a channel is empty for so long before that is told
  static constexpr Duration kPatience{300'000};  ///< for which a request is repeated that the endpoint refuses
  static constexpr std::size_t kBatch = 100;     ///< changes in a request
  static constexpr std::size_t kMost = 100'000;  ///< changes that are kept; beyond it the oldest goes

  struct Settings {
    std::string url;
    std::string key;
    std::string secret;
    std::string ca_file;
    Duration timeout;
    std::size_t most_told;  ///< presence.events
  };
  /// Checks the settings, and opens nothing. `host` and `presence` outlive the hook.
  static Result<std::unique_ptr<Hook>> create(Host& host, const Presence& presence, Settings settings);
  Hook(Host& host, const Presence& presence, std::unique_ptr<HttpClient> client, Settings settings);

  void moved(const Move& move, std::optional<Clock::time_point> known_from) override;
  void lost() override;

 private:
  struct Change {
    const char* name;
    std::string channel;
    std::string user;  ///< empty: it is about the channel
    bool here;
    Clock::time_point known_from;  ///< nodes that were linked by then know of it
    Clock::time_point at = {};
    bool done = false;  ///< sent or given up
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
  std::map<std::string, Channel> channels_;  ///< those that count as occupied
  std::deque<Change> emptied_;               ///< channel_vacated that wait for kVacant
  std::deque<Change> changes_;
  std::uint64_t first_ = 0;  ///< the number of the oldest of them
  std::uint64_t next_ = 0;   ///< those before this number are done, or another node's
  bool sending_ = false;
  std::optional<Clock::time_point> failing_since_;  ///< of the changes that are next
  Duration pause_{};
  Clock::time_point paused_until_{};
  Clock::time_point ready_at_ = Clock::time_point::max();
  StandingWarnings warnings_;
  Registration timer_;
  Registration state_;
};

}  // namespace sse::presence
