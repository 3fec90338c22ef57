#include "input/postgres/connection.h"

#include <poll.h>
#include <sstream>
#include <utility>
#include <vector>

#include "input/postgres/trust_store.h"

namespace sse::postgres {
namespace {

constexpr Duration kRepollDelay{20};

/// Joins the lines of a libpq error, which has one for each host tried. Drops the indented lines, which are hints.
std::string asOneLine(const std::string& message) {
  std::istringstream lines(message);
  std::string joined;
  for (std::string line; std::getline(lines, line);) {
    if (line.empty() || line.starts_with('\t')) continue;
    joined += (joined.empty() ? "" : "; ") + line;
  }
  return joined;
}

std::string_view encodingOf(const PGconn* connection) {
  const char* encoding = PQparameterStatus(connection, "server_encoding");
  return encoding != nullptr ? encoding : "UTF8";
}

/// The URL overrides the parameters listed before `dbname`, but not those after it. [worker]
std::shared_ptr<PGconn> connectTo(const std::string& url) {
  const auto trust = trustOverridesFor(url);
  const std::pair<const char*, const char*> parameters[] = {{"connect_timeout", "5"},
                                                            {"tcp_user_timeout", "10000"},
                                                            {"keepalives_idle", "5"},
                                                            {"target_session_attrs", "read-write"},
                                                            {"fallback_application_name", "sse-cluster"},
                                                            {"dbname", url.c_str()},
                                                            {"client_encoding", "UTF8"},
                                                            {"sslmode", trust.sslmode.c_str()},
                                                            {"sslrootcert", trust.sslrootcert.c_str()},
                                                            {nullptr, nullptr}};
  std::vector<const char*> names;
  std::vector<const char*> values;
  for (const auto& [name, value] : parameters) {
    names.push_back(name);
    values.push_back(value);
  }
  std::shared_ptr<PGconn> connection(PQconnectdbParams(names.data(), values.data(), 1), PQfinish);
  // A SQL_ASCII database may contain any bytes. Turn off the server's encoding check, because one row with invalid
  // UTF-8 would otherwise fail the whole query.
  if (encodingOf(connection.get()) == "SQL_ASCII") PQsetClientEncoding(connection.get(), "SQL_ASCII");
  return connection;
}

std::string problemOf(const PGresult* result) {
  constexpr std::string_view kNoSuchTable = "42P01";
  const char* state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
  const char* message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
  const std::string text = message != nullptr ? message : PQresultErrorMessage(result);
  return state != nullptr && state == kNoSuchTable ? text + "; run postgres.sql in this database" : text;
}

}  // namespace

bool Rows::has(int row, const char* column) const {
  return PQgetisnull(result_.get(), row, PQfnumber(result_.get(), column)) == 0;
}

std::string Rows::text(int row, const char* column) const {
  return has(row, column) ? PQgetvalue(result_.get(), row, PQfnumber(result_.get(), column)) : "";
}

void Connection::open(const std::string& url, std::function<void()> opened) {
  close();
  opening_.emplace();
  const auto made = std::make_shared<std::shared_ptr<PGconn>>();
  host_.offload([made, url] { *made = connectTo(url); },
                [this, made, opened = std::move(opened), opening = watchOf(opening_)] {
                  if (opening.expired()) return;
                  connection_ = std::move(*made);
                  if (!connection_) return fail("too many calls are waiting for a worker thread");
                  if (PQstatus(connection_.get()) != CONNECTION_OK) return fail(PQerrorMessage(connection_.get()));
                  PQsetnonblocking(connection_.get(), 1);
                  PQsetNoticeProcessor(connection_.get(), [](void*, const char*) {}, nullptr);
                  watch();
                  opened();
                });
}

void Connection::run(const std::string& statements, std::function<void(const Rows&)> done) {
  done_ = std::move(done);
  watch_.cancel();
  const bool sent = PQsendQuery(connection_.get(), statements.c_str()) == 1 && watch();
  const std::string why = sent ? "no response within 30 s" : PQerrorMessage(connection_.get());
  timeout_ = host_.loop().after(sent ? kTimeout : Duration(0), [this, why] { fail(why); });
}

/// Flushes the output and watches the socket. Returns false if the connection is broken. libpq closes the socket of a
/// broken connection, so no watch may be active while libpq does I/O.
bool Connection::watch() {
  const int unsent = PQflush(connection_.get());
  if (unsent < 0 || PQstatus(connection_.get()) != CONNECTION_OK) return false;
  const std::uint32_t interest = unsent > 0 ? kReadable | kWritable : kReadable;
  watch_ = host_.loop().watch(PQsocket(connection_.get()), interest, [this](std::uint32_t) { exchange(); });
  return true;
}

void Connection::exchange() {
  repoll_.cancel();
  watch_.cancel();
  PGconn* connection = connection_.get();
  if (PQconsumeInput(connection) == 0) return fail(PQerrorMessage(connection));
  if (!readResults()) return;
  if (!watch()) return fail(PQerrorMessage(connection));
  // Before 15.20, libpq leaves the rest of a large TLS record in OpenSSL's buffer, and the socket does not become
  // readable for that data. While a query is pending, read again after a short delay.
  if (timeout_.active() && PQsslInUse(connection) != 0) {
    repoll_ = host_.loop().after(kRepollDelay, [this] { exchange(); });
  }
  bool notified = false;
  for (; PGnotify* notice = PQnotifies(connection); notified = true) PQfreemem(notice);
  if (done_ && !timeout_.active()) std::exchange(done_, nullptr)(std::exchange(rows_, Rows()));
  if (notified && connection_) callbacks_.notified();
}

/// Reads the available results and cancels the timeout after the last one. Returns false if the connection has failed.
bool Connection::readResults() {
  while (done_ && timeout_.active() && PQisBusy(connection_.get()) == 0) {
    PGresult* result = PQgetResult(connection_.get());
    if (result == nullptr) {
      timeout_.cancel();
      break;
    }
    rows_ = Rows(result);
    if (PQresultStatus(result) != PGRES_FATAL_ERROR) continue;
    fail(problemOf(result));
    return false;
  }
  return true;
}

void Connection::finish(Duration limit) {
  for (const auto end = Clock::now() + limit; done_ && watch_.active() && Clock::now() < end;) {
    pollfd socket{PQsocket(connection_.get()), POLLIN, 0};
    ::poll(&socket, 1, 10);
    exchange();
  }
}

void Connection::close() {
  watch_.cancel();
  timeout_.cancel();
  repoll_.cancel();
  opening_.reset();
  connection_.reset();
  done_ = nullptr;
  rows_ = Rows();
}

void Connection::fail(const std::string& why) {
  close();
  callbacks_.failed(asOneLine(why));
}

bool Connection::converts() const {
  const auto encoding = encodingOf(connection_.get());
  return encoding != "UTF8" && encoding != "SQL_ASCII";
}

}  // namespace sse::postgres
