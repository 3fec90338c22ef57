#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "bench/production/users.h"
#include "bench/publisher.h"
#include "bench/server.h"

namespace sse::bench {

/// An application's backend. It publishes one event per request over a pool of HTTP/1.1 connections. Its methods throw
/// std::runtime_error if the server rejects an event or stops responding.
class Backend final : public Watcher {
 public:
  /// Private events go to each of `recipients` in turn. `tls` may be null.
  Backend(Poller& poller, const Server& server, const Tls* tls, Users& users, std::vector<size_t> recipients);
  ~Backend();
  Backend(const Backend&) = delete;
  Backend& operator=(const Backend&) = delete;

  /// Publishes one event to the shared channel, and waits for the response. Private events must be stopped.
  void broadcast();

  /// Starts to publish private events, whenever the poller runs.
  void start(long per_second = 1'000);
  /// Runs the poller until at least `count` more private events have been sent.
  void awaitSent(uint64_t count);
  /// Stops the private events, and waits for the outstanding responses.
  void stop();

  /// The number of private events so far.
  uint64_t sent() const { return sent_; }

  void ready(uint32_t events) override;

 private:
  struct Connection {
    std::unique_ptr<Publisher> publisher;
    std::optional<size_t> user;  ///< the recipient of its latest event
  };

  bool tryPublish(std::optional<size_t> user);
  void setInterval(long ns) const;
  void awaitResponses();

  Poller& poller_;
  ServerKind kind_;
  Users& users_;
  std::vector<size_t> recipients_;
  std::vector<Connection> pool_;
  int timer_ = -1;
  uint64_t due_ = 0;
  uint64_t sent_ = 0;
};

}  // namespace sse::bench
