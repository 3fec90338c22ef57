#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "shared/postgres/url_option.h"
#include "sse/event.h"
#include "transport/postgres/link.h"

namespace sse::postgres::transport {

/// The node's three connections, and its position in the event log. If one connection fails, the session closes all of
/// them, reconnects, and *enters* the log again, which detects a failover or a restore. Owned by the EventLog.
/// [control]
class Session {
 public:
  struct Entry {
    bool has_changed = false;  ///< events that were stored before may be lost
    std::uint64_t newest_notice = 0;
  };
  struct Callbacks {
    std::function<void(const Entry& entry)> entered;
    Connection::Rejected failed;
    std::function<void()> notified;
  };

  Session(Host& host, UrlOption& url, Duration timeout, Callbacks callbacks);

  void connect();
  /// Reconnects with the URL and server of `other`, without failing any request. Requires `isOpen`.
  void moveTo(const Link& other);
  /// Ends the session and schedules a reconnect. Does nothing if one is already scheduled.
  void fail(const SqlError& error);

  [[nodiscard]] bool isOpen() const { return is_open_; }
  /// Identifies the log's format and epoch, and the server's last recovery. It is the first argument of each call.
  [[nodiscard]] Parameter token() const { return Parameter::text(token_); }
  [[nodiscard]] const std::string& tokenText() const { return token_; }
  [[nodiscard]] const Tag& epoch() const { return epoch_; }
  /// The number up to which the feed has read.
  [[nodiscard]] std::uint64_t reached() const { return reached_; }
  void advanceTo(std::uint64_t number);

  Link& appends() { return appends_; }
  Link& feed() { return feed_; }
  /// The link for history, saved values and maintenance.
  Link& requests() { return requests_; }

 private:
  Connection::Rejected failure();
  void enter();
  void openOtherLinks(const Rows& entry);
  void enterEpoch(const std::string& epoch, std::uint64_t after);
  void keepAlive();

  Host& host_;
  UrlOption& url_;
  const Callbacks callbacks_;
  Link appends_;
  Link feed_;
  Link requests_;
  bool is_open_ = false;
  std::string token_;
  Tag epoch_{};
  std::string former_epochs_;  ///< separated by spaces, newest first
  std::uint64_t reached_ = 0;
  Clock::time_point reached_at_;  ///< when `reached_` last changed
  int failures_ = 0;              ///< since a session last stayed open for some seconds
  Registration reconnect_;
  Registration keep_alive_;
};

}  // namespace sse::postgres::transport
