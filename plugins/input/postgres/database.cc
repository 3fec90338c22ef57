#include "input/postgres/database.h"

#include <utility>

#include "input/postgres/setup_checks.h"
#include "shared/postgres/setup_command.h"

namespace sse::postgres {
namespace {

constexpr const char* kAway = "postgres-away";
constexpr Duration kReconnect{1'000};
constexpr Duration kLastWords{500};

std::string processNameOf(const Host& host) { return host.node().name + " " + std::string(text(host.node().tag)); }

}  // namespace

Database::Database(Host& host, std::function<Url()> read_url)
    : host_(host),
      read_url_(std::move(read_url)),
      statements_(processNameOf(host), ""),
      connected_(host.metrics().gauge("sse_postgres_connected", "1 while the node is connected to the database")),
      connection_(host, {[this](const std::string& why) { failed(url_.mask(why)); },
                         [this] { probe_.active() ? probe_.notified() : reader_.wake(); }}),
      failover_(host, connection_),
      probe_(host, [this](bool arrived) { arrived ? listen() : poll(ListenProbe::kNotArriving); }),
      reader_(host, connection_, statements_),
      state_(host.bus().subscribe<NodeStateChanged>([this](const NodeStateChanged& message) {
        if (message.state == NodeStateChanged::State::Ready) connect();
        if (message.state == NodeStateChanged::State::Draining) reader_.leave();
      })) {
  host.bus().publish(InputStarted{});
}

void Database::end() {
  failover_.stop();
  reader_.leave();
  connection_.finish(kLastWords);
  warnings_.clear();
}

void Database::followUrl() {
  if (url_.text().empty()) return;
  const auto url = read_url_();
  if (url.text() == url_.text() && url.schema() == url_.schema()) return;
  host_.log().write(Level::Info, "postgres-url-changed", "postgres.url has changed; reconnecting");
  disconnect();
  connect();
}

void Database::disconnect() {
  timer_.cancel();
  failover_.stop();
  probe_.cancel();
  reader_.interrupt();
  connected_.set(0);
}

void Database::connect() {
  url_ = read_url_();
  statements_ = Statements(processNameOf(host_), url_.schema());
  connection_.open(url_.text(), [this] {
    connection_.run(statements_.describeSetup(), [this](const Rows& setup) { greet(setup); });
  });
}

void Database::greet(const Rows& setup) {
  if (const auto checked = checkSetup(setup); !checked) return connection_.fail(checked.error().text);
  connection_.run(statements_.greet(), [this](const Rows& rows) { greeted(rows); });
}

void Database::greeted(const Rows& rows) {
  failover_.start(rows.text(0, "server"));
  if (rows.isTrue(0, "prepares")) return poll("prepared transactions are enabled, and they cannot use NOTIFY");
  rows.text(0, "process") == connection_.process() ? listen() : probe_.start(connection_.server(), "sse_events");
}

void Database::listen() {
  connection_.run(
      kSetListenerTimeout, [this](const Rows&) { begin(true); },
      [this](const SqlError& error) { poll("tcp_user_timeout cannot be set: " + error.message); });
}

void Database::poll(const std::string& why) {
  host_.log().write(Level::Info, "postgres-polling", why + "; polling every 100 ms instead");
  begin(false);
}

void Database::begin(bool notified) {
  connected_.set(1);
  timer_ = host_.loop().after(kReconnect, [this] { recovered(); });
  reader_.begin(notified);
}

/// Reports recovery once a connection has lasted for kReconnect. Connecting alone proves little: if the server rejects
/// one of the statements, each new connection fails right after it opens.
void Database::recovered() {
  if (std::exchange(problem_, {}).empty()) return;
  warnings_.clear();
  host_.log().write(Level::Info, "postgres-back", "the database is available again");
}

void Database::failed(const std::string& why) {
  disconnect();
  const auto text = "cannot read from the database; events remain queued in the outbox table: " + why;
  if (std::exchange(problem_, why) != why) host_.log().write(Level::Warning, kAway, text);
  warnings_.tell(host_, {kAway, text, ""});
  timer_ = host_.loop().after(kReconnect, [this] { connect(); });
}

}  // namespace sse::postgres
