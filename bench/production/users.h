#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/production/browser.h"

namespace sse::bench {

/// How long the production workload waits without progress before it fails.
inline constexpr int kStallTimeoutMs = 30'000;
/// More than any server allocates for a new user with TLS, including the sockets.
inline constexpr size_t kMaxBytesPerUser = 150'000;

/// The signed-in users of an application, numbered from 0. Each has one connection, and subscribes to a private channel
/// and a shared one. An event that is lost, duplicated, reordered or sent to the wrong user, even across a reconnect,
/// causes a std::runtime_error.
class Users {
 public:
  using OnDelivery = std::function<void(size_t user, uint32_t latency_us)>;

  /// `tls` is null for plain HTTP/1.1.
  Users(Poller& poller, ServerKind kind, const Tls* tls, size_t count)
      : poller_(poller), kind_(kind), tls_(tls), users_(count) {}

  /// Opens the streams of `group`, with at most `concurrency` requests in flight, and returns when all are open.
  void connect(std::span<const size_t> group, uint16_t port, size_t concurrency);
  /// Like `connect`, but starts all connections before it reads from any. The Go servers time out some of them under
  /// this load, so their users connect again, as browsers would.
  void connectAtOnce(std::span<const size_t> group, uint16_t port);
  /// See Browser::hangUp. Must be followed by `disconnect`.
  void hangUp(std::span<const size_t> group);
  void disconnect(std::span<const size_t> group);

  /// Returns the stamp for the next event of a user, or of the shared channel. The caller must publish that event.
  Stamp nextEvent(std::optional<size_t> user);
  /// Waits until the users of `group` have received all events that were published before the call.
  void awaitEvents(std::span<const size_t> group);

  /// Sets the function that is called for each private event. It may be empty.
  void onPrivateDelivery(OnDelivery callback) { on_private_delivery_ = std::move(callback); }
  uint64_t deliveries() const { return deliveries_; }

 private:
  struct User {
    std::unique_ptr<Browser> browser;
    std::string last_event_id;
    uint64_t private_published = 0;
    uint64_t private_received = 0;
    uint64_t shared_received = 0;
  };

  void open(size_t index, uint16_t port, std::function<void()> on_failure = {});
  void awaitResponses(size_t max_pending);
  void readLine(size_t index, std::string_view line);

  Poller& poller_;
  ServerKind kind_;
  const Tls* tls_;
  std::vector<User> users_;
  OnDelivery on_private_delivery_;
  size_t pending_ = 0;
  uint64_t shared_published_ = 0;
  uint64_t deliveries_ = 0;
};

}  // namespace sse::bench
