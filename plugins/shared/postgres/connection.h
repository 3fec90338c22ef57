#pragma once

#include <functional>
#include <libpq-fe.h>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "shared/lifetime.h"
#include "shared/postgres/parameters.h"
#include "shared/postgres/rows.h"
#include "sse/host.h"

namespace sse::postgres {

/// One SQL statement, with the values of `$1`, `$2` and so on.
struct Statement {
  std::string sql;
  std::vector<Parameter> parameters = {};
};

/// An error that the server has reported for a statement.
struct SqlError {
  std::string state;  ///< the SQLSTATE code, such as "42501"
  std::string message;
};

/// A PostgreSQL connection that does not block the control thread. It connects on a worker, because libpq's DNS lookups
/// block. It runs one query at a time. After a failure has closed it, it can be reopened. Owned by the plugin. No
/// callback is called after `close`. [control]
///
/// Methods tagged [open] require an open connection, and those tagged [idle] require that `idle` returns true.
class Connection {
 public:
  static constexpr Duration kTimeout{30'000};  ///< the default query timeout
  /// Ends the errors that suggest that a query has run on a replica.
  static constexpr const char* kUsePrimary =
      "; postgres.url must lead to a writable primary, and a pooler must not send this role's reads to a replica";

  using Done = std::function<void(const Rows& rows)>;
  using Rejected = std::function<void(const SqlError& error)>;

  struct Callbacks {
    std::function<void(const std::string& why)> failed;
    std::function<void()> notified = [] {};
  };
  Connection(Host& host, Callbacks callbacks, Duration query_timeout = kTimeout)
      : host_(host), callbacks_(std::move(callbacks)), query_timeout_(query_timeout) {}
  ~Connection() { close(); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Tries the hosts of `url` in order, and keeps the first that accepts writes. If none does, the connection fails
  /// with the error of each host.
  void open(const std::string& url, std::function<void()> opened);
  /// Like `open`, with the result of another connection's `hosts`.
  void openAnyOf(std::vector<std::string> hosts, std::function<void()> opened);
  /// Runs the statements as one transaction and passes the rows of the last one to `done`, in text format.
  ///
  /// If the server rejects a statement, the transaction is rolled back, `rejected` is called, and the connection stays
  /// open. Without `rejected`, the connection fails instead. After Callbacks::failed, the outcome is unknown. [idle]
  void run(const std::string& statements, Done done, Rejected rejected = nullptr);
  /// Like `run`, but with parameters and rows in binary format. The transaction is READ COMMITTED, needs one round
  /// trip, and leaves no state in the session. `done` receives the rows of the last statement that has columns. [idle]
  void transact(const std::vector<Statement>& statements, Done done, Rejected rejected = nullptr);
  /// Blocks until no query is in progress, but no longer than `limit`.
  void finish(Duration limit);
  void close();
  /// Closes the connection and calls Callbacks::failed. During `open`, it first tries the remaining hosts.
  void fail(const std::string& why);

  /// Returns true if the connection is open and no query is in progress.
  [[nodiscard]] bool idle() const { return connection_ && !done_; }
  /// Returns a connection string for just this server, so that further connections skip the other hosts. [open]
  [[nodiscard]] const std::string& server() const { return server_; }
  /// Returns a connection string for each host of the URL, starting with the connected one. [open]
  [[nodiscard]] const std::vector<std::string>& hosts() const { return hosts_; }
  /// Returns true if a query is in progress that was sent at least `duration` ago.
  [[nodiscard]] bool hasWaited(Duration duration) const { return done_ && host_.loop().now() >= sent_at_ + duration; }
  /// Returns the database role, which behind a pooler can differ from the user in the URL. [open]
  [[nodiscard]] const std::string& role() const { return role_; }
  /// Returns the backend's process ID as reported at login. A connection pooler reports a fake one. [open]
  [[nodiscard]] std::string process() const { return std::to_string(PQbackendPID(connection_.get())); }
  /// Returns true if the server converts text to UTF-8, which fails for characters that have no equivalent. [open]
  [[nodiscard]] bool converts() const;

 private:
  /// The state of an `open` that is in progress.
  struct Opening {
    std::function<void()> opened;
    std::vector<std::string> hosts;  ///< a connection string for each
    std::size_t current = 0;
    std::string errors;  ///< one line for each host that has failed
    Lifetime lifetime;
  };

  void tryHost();
  void checkWritable();
  void finishOpening();
  void disconnect();
  [[nodiscard]] Duration responseTimeout() const;
  void await(bool sent, Done done, Rejected rejected);
  bool watch();
  void exchange();
  bool readResults();
  bool recordError(const PGresult* result);
  void complete();

  Host& host_;
  const Callbacks callbacks_;
  const Duration query_timeout_;
  std::shared_ptr<PGconn> connection_;
  std::unique_ptr<Opening> opening_;
  std::string server_;
  std::vector<std::string> hosts_;
  std::string role_;
  Clock::time_point sent_at_;
  Done done_;
  Rejected rejected_;
  Rows rows_;
  std::optional<SqlError> error_;
  Registration watch_;
  Registration timeout_;
  Registration repoll_;
};

}  // namespace sse::postgres
