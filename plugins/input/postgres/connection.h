#pragma once

#include <functional>
#include <libpq-fe.h>
#include <memory>
#include <string>
#include <string_view>

#include "shared/lifetime.h"
#include "sse/host.h"

namespace sse::postgres {

/// The result of a statement, in text format.
class Rows {
 public:
  explicit Rows(PGresult* result = nullptr) : result_(result, PQclear) {}

  [[nodiscard]] int size() const { return PQntuples(result_.get()); }
  [[nodiscard]] bool has(int row, const char* column) const;
  /// Empty for NULL.
  [[nodiscard]] std::string text(int row, const char* column) const;
  [[nodiscard]] bool isTrue(int row, const char* column) const { return text(row, column) == "t"; }

 private:
  std::shared_ptr<PGresult> result_;
};

/// A PostgreSQL connection that does not block the control thread. It connects on a worker, because libpq's DNS lookups
/// block. It runs one query at a time. Any failure closes it, and it can then be reopened. Owned by the plugin. No
/// callback is called after `close`. [control]
///
/// Methods tagged [open] require an open connection, and those tagged [idle] require that `idle` returns true.
class Connection {
 public:
  static constexpr Duration kTimeout{30'000};  ///< the query timeout

  struct Callbacks {
    std::function<void(const std::string& why)> failed;
    std::function<void()> notified = [] {};
  };
  Connection(Host& host, Callbacks callbacks) : host_(host), callbacks_(std::move(callbacks)) {}
  ~Connection() { close(); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void open(const std::string& url, std::function<void()> opened);
  /// Runs the statements as one transaction and passes the rows of the last one to `done`. [idle]
  void run(const std::string& statements, std::function<void(const Rows& rows)> done);
  /// Blocks until no query is in progress, but no longer than `limit`.
  void finish(Duration limit);
  void close();
  /// Closes the connection and calls Callbacks::failed.
  void fail(const std::string& why);

  /// Returns true if the connection is open and no query is in progress.
  [[nodiscard]] bool idle() const { return connection_ && !done_; }
  /// Returns the backend's process ID as reported at login. A connection pooler reports a fake one. [open]
  [[nodiscard]] std::string process() const { return std::to_string(PQbackendPID(connection_.get())); }
  /// Returns true if the server converts text to UTF-8, which fails for characters that have no equivalent. [open]
  [[nodiscard]] bool converts() const;

 private:
  bool watch();
  void exchange();
  bool readResults();

  Host& host_;
  const Callbacks callbacks_;
  std::shared_ptr<PGconn> connection_;
  std::optional<Lifetime> opening_;  ///< exists while a worker connects
  std::function<void(const Rows&)> done_;
  Rows rows_;
  Registration watch_;
  Registration timeout_;
  Registration repoll_;
};

}  // namespace sse::postgres
