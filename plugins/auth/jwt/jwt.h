#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "auth/jwt/bans.h"
#include "auth/jwt/claims.h"
#include "auth/jwt/config.h"
#include "auth/jwt/judge.h"
#include "auth/jwt/key_source.h"
#include "sse/auth.h"
#include "sse/host.h"
#include "sse/metrics.h"
#include "sse/standing_warnings.h"

namespace sse::jwt {

/// The plugin's metrics, but for those of its key sources. [any]
struct Counters {
  explicit Counters(Metrics& metrics) : metrics(metrics) {}

  Metrics& metrics;
  Counter& accepted = metrics.counter("sse_jwt_accepted_total", "requests allowed with a JSON Web Token (JWT)");
  Counter& malformed = refused("malformed");
  Counter& key = refused("key");
  Counter& claims = refused("claims");
  Counter& time = refused("time");
  Counter& banned = refused("banned");
  Counter& forbidden =
      metrics.counter("sse_jwt_forbidden_total", "requests whose JWT was valid but lacked the required permission");
  Counter& undecided = metrics.counter("sse_jwt_undecided_total",
                                       "requests rejected temporarily because the JWT's signing key was not known yet");
  Counter& previous_secret = metrics.counter("sse_jwt_previous_secret_total",
                                             "requests whose JWT was valid only because of a previous secret");
  Counter& cache_hits = metrics.counter("sse_jwt_cache_hits_total", "JWTs found in the cache of verified tokens");
  Gauge& cache_entries = metrics.gauge("sse_jwt_cache_entries", "verified JWTs in the cache");
  Gauge& keys = metrics.gauge("sse_jwt_keys", "verification keys in use");
  Gauge& waiting = metrics.gauge("sse_jwt_waiting", "requests waiting for keys to be fetched");

 private:
  Counter& refused(const char* reason) {
    return metrics.counter("sse_jwt_refused_total", "JWTs rejected", {{"reason", reason}});
  }
};

/// Tokens whose signature was good, so that it is computed once per token. Bad ones are not kept: only holders of good
/// tokens can push others out. Bounded; the least recently used goes first. Thread-safe: loops share it by parts, each
/// with a lock of its own that is held for a look-up only. [any]
class GrantCache {
 public:
  GrantCache(std::size_t most, Gauge& entries) : most_per_part_((most + kParts - 1) / kParts), entries_(entries) {}

  /// Nullptr where it is not known. What was remembered for another `epoch` is forgotten.
  std::shared_ptr<const Grant> find(std::string_view token, std::uint64_t epoch) {
    Part& part = partOf(token);
    const std::lock_guard lock(part.mutex);
    renew(part, epoch);
    const auto found = part.known.find(token);
    if (found == part.known.end() || part.epoch != epoch) return nullptr;
    if (found->second != part.by_use.begin()) part.by_use.splice(part.by_use.begin(), part.by_use, found->second);
    return found->second->grant;
  }

  void add(std::string_view token, std::uint64_t epoch, std::shared_ptr<const Grant> grant) {
    if (most_per_part_ == 0) return;
    Part& part = partOf(token);
    const std::lock_guard lock(part.mutex);
    renew(part, epoch);
    if (part.epoch != epoch || part.known.contains(token)) return;
    if (part.known.size() >= most_per_part_) {
      part.known.erase(part.by_use.back().token);
      part.by_use.pop_back();
      entries_.add(-1);
    }
    part.by_use.push_front({std::string(token), std::move(grant)});
    part.known[part.by_use.front().token] = part.by_use.begin();
    entries_.add(1);
  }

 private:
  static constexpr std::size_t kParts = 16;

  /// Of the last bytes alone: of a good token they are a signature's, as random as any hash.
  struct TailHash {
    std::size_t operator()(std::string_view token) const {
      constexpr std::size_t kTail = 32;
      return std::hash<std::string_view>()(token.substr(token.size() - std::min(token.size(), kTail)));
    }
  };
  struct Entry {
    std::string token;
    std::shared_ptr<const Grant> grant;
  };
  struct alignas(64) Part {
    std::mutex mutex;
    std::uint64_t epoch = 0;
    std::list<Entry> by_use;                                                           ///< newest first
    std::unordered_map<std::string_view, std::list<Entry>::iterator, TailHash> known;  ///< keys are of `by_use`
  };

  Part& partOf(std::string_view token) { return parts_[TailHash()(token) >> 7U & (kParts - 1)]; }

  void renew(Part& part, std::uint64_t epoch) {
    if (part.epoch >= epoch) return;
    entries_.add(-static_cast<std::int64_t>(part.known.size()));
    part.known.clear();
    part.by_use.clear();
    part.epoch = epoch;
  }

  const std::size_t most_per_part_;
  Gauge& entries_;
  std::array<Part, kParts> parts_;
};

/// The auth plugin. Owned by the kernel, lives on the control thread but for `check`, which loops call: it reads the
/// current key ring, which is replaced as a whole, and the cache. A token whose key may have been published meanwhile
/// waits for a fetch that begins after it came: at most 1,024 do, where that fetch begins soon. Only such a fetch tells
/// that a token is bad, unless a cache answered it; where there is none, the request is refused for now.
class Jwt final : public Auth {
 public:
  static constexpr int kMaxWaiting = 1024;

  Result<void> configure(Host& host, std::string_view settings_json) override;
  Result<void> start() override;
  void stop() override;
  [[nodiscard]] Readiness ready() const override;
  Result<void> reload(std::string_view settings_json) override;
  [[nodiscard]] bool judgesPatterns() const override { return true; }
  [[nodiscard]] bool judgesEnding() const override { return true; }
  Decision check(const AuthRequest& request, std::function<void(Decision)> answer) override {
    return decide(request, false, std::move(answer));
  }
  Decision identify(const AuthRequest& request, std::function<void(Decision)> answer) override {
    return decide(request, true, std::move(answer));
  }

 private:
  /// What keys and settings are at one moment.
  struct State {
    Config config;
    KeyRing ring;
    std::uint64_t epoch = 0;
    std::weak_ptr<bool> alive;  ///< ends with `stop`
  };
  /// A request that waits for keys.
  struct Waiting {
    Action action;
    bool identify;  ///< whose token it is, and not what it allows
    std::vector<std::string> channels;
    std::string token;
    std::function<void(Decision)> answer;
    Judgement judgement;
    std::uint64_t epoch;                                            ///< of the keys that it is by
    std::vector<std::pair<std::size_t, std::uint64_t>> asked = {};  ///< issuers, and their fetches begun before it
  };
  struct Read {
    Config config;
    std::vector<KeySet> keys;  ///< of each issuer, without its URL
  };

  static Result<Read> read(std::string_view settings_json);
  void warn(const Config& config);
  void begin(Read read);
  void replace();
  void settled(std::size_t issuer, bool changed);
  void arrive(Waiting waiting);
  void again(Waiting waiting);
  void wait(Waiting waiting);
  void judgeAgain(Waiting& waiting);
  void answer(const Waiting& waiting, Decision decision);
  Decision decide(const Waiting& waiting);
  [[nodiscard]] std::shared_ptr<const State> state() const;
  std::shared_ptr<const Grant> known(std::string_view token);
  Judgement judged(const State& state, std::string_view token);
  Decision refuse(const Judgement& judgement);
  Decision undecided();
  Decision decide(const AuthRequest& request, bool identify, std::function<void(Decision)> answer);
  Decision decide(const Grant& grant, Action action, std::span<const std::string_view> channels, bool identify);

  Host* host_ = nullptr;
  Read read_;
  StandingWarnings warnings_;                        ///< of the settings
  std::vector<std::unique_ptr<KeySource>> sources_;  ///< by issuer; nullptr: no URL
  std::vector<Waiting> waiting_;
  std::atomic<int> waiting_count_{0};
  std::atomic<std::uint64_t> epoch_{0};  ///< of the newest `state_`; known good tokens need no more than these two
  std::atomic<std::size_t> max_size_{0};
  mutable std::shared_mutex mutex_;  ///< of `state_`: held for copying a pointer
  std::shared_ptr<const State> state_;
  std::unique_ptr<GrantCache> cache_;
  std::unique_ptr<Counters> counters_;
  std::unique_ptr<Bans> bans_;
  std::shared_ptr<bool> alive_;
};

}  // namespace sse::jwt
