#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "api/admin/denial_limit.h"
#include "sse/log.h"
#include "sse/loop.h"

namespace sse::api {

/// Describes one rejected request. Its strings may come from the client, so Refusals truncates them and the logger
/// escapes them.
struct Refusal {
  int status = 0;                  ///< 200 means that the client got a stream that delivers nothing
  std::string_view reason;         ///< the error message, or why the browser hides the response from the page
  std::string_view method;         ///< empty if the method is unknown
  std::string_view path;           ///< without the query, which may contain tokens
  std::string_view address;        ///< the client's address
  std::string_view identity = {};  ///< only from credentials that a plugin has verified
  std::string_view client = {};    ///< the requested client ID
};

/// Groups rejected requests by reason, to help operators find out why no events arrive. It logs at most one
/// `request-refused` line per reason and minute, with a count. The first rejection is logged immediately, and later
/// ones at the end of the minute. `/status` lists the recent reasons. Owned by the node and used by all loops.
///
/// Reasons that differ only in numbers or quoted names form one group, which shows the latest of them. An example is
/// `body: byte 7: expected a colon` and `body: byte 9: expected a colon`. Each HTTP method is counted separately, so
/// that a subscriber's missing permission does not hide a publisher's.
class Refusals {
 public:
  static constexpr Duration kPeriod{60'000};
  static constexpr Duration kKept{300'000};             ///< how long a reason stays listed after its last request
  static constexpr std::size_t kMaxReasons = 63;        ///< further reasons are combined in one additional row
  static constexpr std::size_t kMaxText = 200;          ///< reasons and paths are truncated to this many bytes
  static constexpr std::size_t kMaxForAllUsers = 1000;  ///< total row limit for identities; client IDs have their own
  static constexpr std::size_t kMaxPerUser = 10;        ///< row limit for one identity or client ID

  struct Row {
    int status = 0;
    std::string reason;
    std::string method;
    std::string path;     ///< path of the latest request
    std::string address;  ///< client address of the latest request
    std::uint64_t count = 0;
    std::uint64_t unlogged = 0;   ///< the part of `count` that has not been logged yet
    Clock::time_point logged_at;  ///< time of the latest log line
    Clock::time_point last;       ///< time of the latest request
  };

  /// [any]
  void add(Logger& log, const Refusal& refusal, Clock::time_point now);
  /// Logs the pending counts of the reasons whose minute has elapsed, or of all reasons if `all` is true. [any]
  void tell(Logger& log, Clock::time_point now, bool all = false);
  /// Returns one row per reason, most recent first. [any]
  [[nodiscard]] std::vector<Row> rows() const;
  /// Returns the latest rejections of an identity or client ID, most recent first. [any]
  [[nodiscard]] std::vector<Row> of(std::string_view user) const;
  /// Returns the limit on audit lines for rejected requests. `tell` starts its periods. [any]
  [[nodiscard]] DenialLimit& denials() { return denials_; }

 private:
  /// Keeps the latest rejections for each name, which is an identity or a client ID. When it is full, it evicts the
  /// least recently rejected name.
  class ByName {
   public:
    void add(std::string_view name, Row row);
    void appendTo(std::vector<Row>& rows, std::string_view name) const;

   private:
    struct User {
      std::string name;
      std::vector<Row> rows;  ///< most recent first
    };
    std::list<User> users_;  ///< most recently rejected first
    std::unordered_map<std::string_view, std::list<User>::iterator> places_;
    std::size_t size_ = 0;  ///< rows of all users
  };

  /// The caller holds the lock.
  void keepForUser(const Refusal& refusal, Clock::time_point now);
  /// Finds or creates the row for the grouping key `kind`. If there are too many rows, returns the shared row for other
  /// reasons.
  Row& rowOf(std::string kind, Clock::time_point now);
  static void write(Logger& log, const Row& row);

  DenialLimit denials_;
  mutable std::mutex mutex_;
  std::map<std::string, Row, std::less<>> rows_;  ///< by method, status and reason
  ByName of_identities_;
  ByName of_clients_;  ///< separate from the identities, because anybody can invent client IDs
};

/// Formats the rows for operators. Client addresses are omitted, and appear only in the log. [any]
[[nodiscard]] nlohmann::json refusedJson(const std::vector<Refusals::Row>& refused);

}  // namespace sse::api
