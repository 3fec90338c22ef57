#include "input/postgres/connection.h"

#include <array>
#include <poll.h>
#include <utility>

namespace sse::postgres {
namespace {

std::string firstLineOf(std::string_view message) { return std::string(message.substr(0, message.find('\n'))); }

/// What the URL says wins over the settings before it, and not over those behind it. [worker]
std::shared_ptr<PGconn> connectTo(const std::string& url) {
  constexpr std::array<const char*, 8> kNames = {"connect_timeout",      "tcp_user_timeout",          "keepalives_idle",
                                                 "target_session_attrs", "fallback_application_name", "dbname",
                                                 "client_encoding"};
  const std::array<const char*, 8> values = {"5", "10000", "5", "read-write", "sse-cluster", url.c_str(), "UTF8"};
  std::shared_ptr<PGconn> connection(PQconnectdbParams(kNames.data(), values.data(), 1), PQfinish);
  // Such a database may hold any bytes, and one row that is no UTF-8 would fail its whole page.
  const char* encoding = PQparameterStatus(connection.get(), "server_encoding");
  if (encoding != nullptr && std::string_view(encoding) == "SQL_ASCII") PQsetClientEncoding(connection.get(), encoding);
  return connection;
}

std::string problemOf(const PGresult* result) {
  constexpr std::string_view kNoSuchTable = "42P01";
  const char* state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
  const char* message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
  const auto text = firstLineOf(message != nullptr ? message : PQresultErrorMessage(result));
  return state != nullptr && state == kNoSuchTable ? text + "; run postgres.sql in this database" : text;
}

}  // namespace

bool Rows::has(int row, const char* column) const {
  return PQgetisnull(result_.get(), row, PQfnumber(result_.get(), column)) == 0;
}

std::string Rows::text(int row, const char* column) const {
  return has(row, column) ? PQgetvalue(result_.get(), row, PQfnumber(result_.get(), column)) : "";
}

Result<void> Connection::check(const std::string& url) {
  PQconninfoOption* parsed = PQconninfoParse(url.c_str(), nullptr);
  if (parsed != nullptr) PQconninfoFree(parsed);
  if (parsed != nullptr && !url.empty()) return {};
  return invalid("postgres.url: expected postgresql://user:password@host:5432/database, or key=value pairs of libpq");
}

void Connection::open(const std::string& url, std::function<void()> opened) {
  close();
  opening_ = std::make_shared<bool>(true);
  const auto made = std::make_shared<std::shared_ptr<PGconn>>();
  host_.offload([made, url] { *made = connectTo(url); },
                [this, made, opened = std::move(opened), opening = std::weak_ptr(opening_)] {
                  if (opening.expired()) return;
                  connection_ = std::move(*made);
                  if (!connection_) return fail("too many calls wait for a worker");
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
  const std::string why = sent ? "no answer within 30 s" : PQerrorMessage(connection_.get());
  patience_ = host_.loop().after(sent ? kPatience : Duration(0), [this, why] { fail(why); });
}

/// False: the connection is broken. Then libpq has closed its socket, so no watch may be left on it during its calls.
bool Connection::watch() {
  const int unsent = PQflush(connection_.get());
  if (unsent < 0 || PQstatus(connection_.get()) != CONNECTION_OK) return false;
  const std::uint32_t interest = unsent > 0 ? kReadable | kWritable : kReadable;
  watch_ = host_.loop().watch(PQsocket(connection_.get()), interest, [this](std::uint32_t) { exchange(); });
  return true;
}

void Connection::exchange() {
  watch_.cancel();
  PGconn* connection = connection_.get();
  if (PQconsumeInput(connection) == 0) return fail(PQerrorMessage(connection));
  if (!takeResults()) return;
  if (!watch()) return fail(PQerrorMessage(connection));
  bool notified = false;
  for (; PGnotify* notice = PQnotifies(connection); notified = true) PQfreemem(notice);
  if (done_ && !patience_.active()) std::exchange(done_, nullptr)(std::exchange(rows_, Rows()));
  if (notified && connection_) callbacks_.notified();
}

/// Ends `patience_` behind the last result. False: the connection has failed.
bool Connection::takeResults() {
  while (done_ && patience_.active() && PQisBusy(connection_.get()) == 0) {
    PGresult* result = PQgetResult(connection_.get());
    if (result == nullptr) {
      patience_.cancel();
      break;
    }
    rows_ = Rows(result);
    if (PQresultStatus(result) == PGRES_FATAL_ERROR) return fail(problemOf(result)), false;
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
  patience_.cancel();
  opening_.reset();
  connection_.reset();
  done_ = nullptr;
  rows_ = Rows();
}

void Connection::fail(const std::string& why) {
  close();
  callbacks_.failed(firstLineOf(why));
}

std::string Connection::literal(std::string_view text) const {
  const std::unique_ptr<char, void (*)(void*)> quoted(PQescapeLiteral(connection_.get(), text.data(), text.size()),
                                                      PQfreemem);
  return quoted ? quoted.get() : "NULL";
}

}  // namespace sse::postgres
