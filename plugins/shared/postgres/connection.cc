#include "shared/postgres/connection.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <poll.h>
#include <sstream>
#include <string_view>
#include <utility>
#include <vector>

#include "shared/postgres/connection_settings.h"
#include "shared/postgres/hosts.h"
#include "shared/postgres/trust_store.h"
#include "sse/units.h"

namespace sse::postgres {
namespace {

constexpr Duration kRepollDelay{20};
constexpr const char* kNoWorker = "too many calls are waiting for a worker thread";
/// Makes Pgpool-II send a statement to the primary. BEGIN READ WRITE would do that too, but would override
/// `default_transaction_read_only`, with which operators and hosting providers stop all writes.
constexpr const char* kPrimaryOnly = "/*NO LOAD BALANCE*/ ";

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
                                                            {"fallback_application_name", "sse-cluster"},
                                                            {"dbname", url.c_str()},
                                                            {"target_session_attrs", "any"},  // see checkWritable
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
  return {PQconnectdbParams(names.data(), values.data(), 1), PQfinish};
}

std::string describeServer(const PGconn* connection) {
  return std::string("server at \"") + PQhost(connection) + "\", port " + PQport(connection);
}

std::string errorField(const PGresult* result, int field) {
  const char* value = PQresultErrorField(result, field);
  return value != nullptr ? value : "";
}

bool sendStatement(PGconn* connection, const Statement& statement) {
  constexpr int kBinary = 1;
  std::vector<Oid> types;
  std::vector<const char*> values;
  std::vector<int> lengths;
  for (const auto& parameter : statement.parameters) {
    types.push_back(static_cast<Oid>(parameter.type));
    values.push_back(parameter.value ? parameter.value->data() : nullptr);
    lengths.push_back(parameter.value ? static_cast<int>(parameter.value->size()) : 0);
  }
  const std::vector<int> formats(types.size(), kBinary);
  const auto sql = kPrimaryOnly + statement.sql;
  return PQsendQueryParams(connection, sql.c_str(), static_cast<int>(types.size()), types.data(), values.data(),
                           lengths.data(), formats.data(), kBinary) == 1;
}

bool sendTransaction(PGconn* connection, const std::vector<Statement>& statements) {
  if (PQenterPipelineMode(connection) != 1) return false;
  if (!sendStatement(connection, {"BEGIN ISOLATION LEVEL READ COMMITTED"})) return false;
  for (const auto& statement : statements) {
    if (!sendStatement(connection, statement)) return false;
  }
  return sendStatement(connection, {"COMMIT"}) && PQpipelineSync(connection) == 1;
}

std::string timeoutMessage(Duration timeout) {
  const auto ms = timeout.count();
  return "no response within " + (ms % 1000 == 0 ? std::to_string(ms / 1000) + " s" : std::to_string(ms) + " ms");
}

}  // namespace

void Connection::open(const std::string& url, std::function<void()> opened) {
  close();
  opening_ = std::make_unique<Opening>();
  opening_->opened = std::move(opened);
  const auto hosts = std::make_shared<std::vector<std::string>>();
  host_.offload([hosts, url] { *hosts = splitByHost(url); },
                [this, hosts, opening = opening_->lifetime.watch()] {
                  if (opening.expired()) return;
                  opening_->hosts = std::move(*hosts);
                  opening_->hosts.empty() ? fail(kNoWorker) : tryHost();
                });
}

void Connection::openAnyOf(std::vector<std::string> hosts, std::function<void()> opened) {
  close();
  opening_ = std::make_unique<Opening>();
  opening_->opened = std::move(opened);
  opening_->hosts = std::move(hosts);
  tryHost();
}

void Connection::tryHost() {
  const auto made = std::make_shared<std::shared_ptr<PGconn>>();
  host_.offload([made, url = opening_->hosts[opening_->current]] { *made = connectTo(url); },
                [this, made, opening = opening_->lifetime.watch()] {
                  if (opening.expired()) return;
                  if (!*made) return fail(kNoWorker);
                  if (PQstatus(made->get()) != CONNECTION_OK) return fail(PQerrorMessage(made->get()));
                  connection_ = std::move(*made);
                  PQsetnonblocking(connection_.get(), 1);
                  PQsetNoticeProcessor(connection_.get(), [](void*, const char*) {}, nullptr);
                  checkWritable();
                });
}

/// libpq's `target_session_attrs` relies on the parameters that it receives at login. PgBouncer repeats those of a
/// pool's first connection even after a promotion, and accepts logins while its server is down, so a query must decide.
void Connection::checkWritable() {
  const Statement check{"SELECT current_setting('transaction_read_only') = 'off' AS writable, current_user AS role"};
  transact({check}, [this](const Rows& rows) {
    if (!rows.isTrue(0, "writable")) return fail(std::string("the database is read-only") + kUsePrimary);
    role_ = rows.text(0, "role");
    if (encodingOf(connection_.get()) != "SQL_ASCII") return finishOpening();
    // A SQL_ASCII database may contain any bytes. Turn off the server's encoding check, because one row with invalid
    // UTF-8 would otherwise fail the whole query.
    run("SET client_encoding = 'SQL_ASCII'", [this](const Rows&) { finishOpening(); });
  });
}

void Connection::finishOpening() {
  const auto opening = std::exchange(opening_, nullptr);
  server_ = withAddressOf(connection_.get(), opening->hosts[opening->current]);
  hosts_ = std::move(opening->hosts);
  std::ranges::rotate(hosts_, hosts_.begin() + static_cast<std::ptrdiff_t>(opening->current));
  opening->opened();
}

/// While there are other hosts to try, a pooler without a server gets no more time than an unreachable host.
Duration Connection::responseTimeout() const {
  if (!opening_ || opening_->hosts.size() == 1) return query_timeout_;
  const auto seconds = parseNumber<int>(settingsInUse(connection_.get())["connect_timeout"]).value_or(0);
  return seconds > 0 ? Duration(std::chrono::seconds(seconds)) : query_timeout_;
}

void Connection::run(const std::string& statements, Done done, Rejected rejected) {
  watch_.cancel();
  await(PQsendQuery(connection_.get(), statements.c_str()) == 1, std::move(done), std::move(rejected));
}

void Connection::transact(const std::vector<Statement>& statements, Done done, Rejected rejected) {
  watch_.cancel();
  await(sendTransaction(connection_.get(), statements), std::move(done), std::move(rejected));
}

void Connection::await(bool sent, Done done, Rejected rejected) {
  done_ = std::move(done);
  rejected_ = std::move(rejected);
  sent_at_ = host_.loop().now();
  const bool pending = sent && watch();
  const auto timeout = responseTimeout();
  const std::string why = pending ? timeoutMessage(timeout) : PQerrorMessage(connection_.get());
  timeout_ = host_.loop().after(pending ? timeout : Duration(0), [this, why] { fail(why); });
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
  if (done_ && !timeout_.active()) complete();
  if (notified && connection_) callbacks_.notified();
}

/// Reads the available results and cancels the timeout after the last one. Returns false if the connection has failed.
bool Connection::readResults() {
  PGconn* connection = connection_.get();
  while (done_ && timeout_.active() && PQstatus(connection) == CONNECTION_OK && PQisBusy(connection) == 0) {
    PGresult* result = PQgetResult(connection);
    if (result == nullptr) {
      // In a pipeline, this only separates the results of two statements.
      if (PQpipelineStatus(connection) == PQ_PIPELINE_OFF) timeout_.cancel();
      continue;
    }
    const Rows rows(result);
    const auto status = PQresultStatus(result);
    if (status == PGRES_TUPLES_OK) rows_ = rows;
    if (status == PGRES_FATAL_ERROR && !recordError(result)) return false;
    if (status == PGRES_PIPELINE_SYNC && PQexitPipelineMode(connection) != 1) {
      fail(PQerrorMessage(connection));
      return false;
    }
  }
  return true;
}

/// Returns false if the error ends the connection. Only the server's severity ERROR proves a rollback. The server's
/// FATAL errors, and those of libpq or a pooler, may follow a commit.
bool Connection::recordError(const PGresult* result) {
  constexpr std::string_view kNoSuchTable = "42P01";
  SqlError error{errorField(result, PG_DIAG_SQLSTATE), errorField(result, PG_DIAG_MESSAGE_PRIMARY)};
  if (error.message.empty()) error.message = PQresultErrorMessage(result);
  // A second error comes from a pooler. Some versions of libpq then never report the end of the pipeline.
  const bool connection_error = error.state.starts_with("08") || error_.has_value();
  if (rejected_ && !connection_error && errorField(result, PG_DIAG_SEVERITY_NONLOCALIZED) == "ERROR") {
    error_ = std::move(error);
    return true;
  }
  if (error.state == kNoSuchTable) {
    error.message += "; run postgres.sql, which `sse-cluster sql` prints, in this database and schema";
  }
  fail(error.message);
  return false;
}

void Connection::complete() {
  const auto done = std::exchange(done_, nullptr);
  const auto rejected = std::exchange(rejected_, nullptr);
  const auto rows = std::exchange(rows_, Rows());
  const auto error = std::exchange(error_, std::nullopt);
  if (!error) return done(rows);
  if (PQtransactionStatus(connection_.get()) == PQTRANS_IDLE) return rejected(*error);
  run("ROLLBACK", [rejected, cause = *error](const Rows&) { rejected(cause); });
}

void Connection::finish(Duration limit) {
  if (opening_) return close();
  for (const auto end = Clock::now() + limit; done_ && watch_.active() && Clock::now() < end;) {
    pollfd socket{PQsocket(connection_.get()), POLLIN, 0};
    ::poll(&socket, 1, 10);
    exchange();
  }
}

void Connection::close() {
  opening_.reset();
  disconnect();
}

void Connection::disconnect() {
  watch_.cancel();
  timeout_.cancel();
  repoll_.cancel();
  connection_.reset();
  done_ = nullptr;
  rejected_ = nullptr;
  error_.reset();
  rows_ = Rows();
}

void Connection::fail(const std::string& why) {
  if (opening_) {
    // libpq names the host only in the errors of a login.
    if (connection_) opening_->errors += describeServer(connection_.get()) + ": ";
    opening_->errors += why + "\n";
    disconnect();
    if (++opening_->current < opening_->hosts.size()) return tryHost();
  }
  auto message = asOneLine(opening_ ? opening_->errors : why);
  if (message.find("certificate verify failed") != std::string::npos) {
    message += "; if the server uses a private certificate authority, add sslrootcert=FILE to postgres.url";
  }
  close();
  callbacks_.failed(message);
}

bool Connection::converts() const {
  const auto encoding = encodingOf(connection_.get());
  return encoding != "UTF8" && encoding != "SQL_ASCII";
}

}  // namespace sse::postgres
