#include "transport/postgres/link.h"

#include <algorithm>
#include <utility>

namespace sse::postgres::transport {
namespace {

constexpr std::size_t kLargeCallBytes = 32 << 10;

/// Returns true for a changed log, a missing object or privilege, and a read-only server.
bool affectsAllCalls(const SqlError& error) {
  constexpr std::string_view kStates[] = {"SSE01", "SSE02", "42", "3F000", "25006", "0A000"};
  return std::ranges::any_of(kStates, [&](std::string_view prefix) { return error.state.starts_with(prefix); });
}

}  // namespace

Link::Link(Host& host, Duration timeout, Callbacks callbacks)
    : host_(host),
      timeout_(timeout),
      callbacks_(std::move(callbacks)),
      advice_(host.bus()),
      connection_(host,
                  {[this](const std::string& why) { callbacks_.broken({"", url_.mask(why)}); }, callbacks_.notified},
                  timeout) {}

void Link::open(const Url& url, std::function<void()> opened) {
  url_ = url;
  state_ = State::Open;
  connection_.open(url_.text(), [this, opened = std::move(opened)] {
    server_ = connection_.server();
    opened();
  });
}

void Link::follow(const Link& other) {
  url_ = other.url_;
  server_ = other.server_;
  state_ = State::Outdated;
  advance();
}

void Link::close() {
  state_ = State::Closed;
  in_flight_ = false;
  connection_.close();
  for (const auto& queued : std::exchange(queue_, {})) queued.request.failed({"", "the connection has ended"});
}

void Link::send(Request request) {
  if (state_ == State::Closed) return request.failed({"", "the node is not connected to the database"});
  queue_.push_back({std::move(request), host_.loop().now() + 2 * timeout_});
  advance();
}

std::vector<Statement> Link::call(std::string_view function, std::vector<Parameter> arguments) const {
  std::string sql = url_.schema().empty() ? "SELECT * FROM sse_log_"
                                          : "SELECT * FROM " + quoteIdentifier(url_.schema()) + ".sse_log_";
  sql += std::string(function) + "(";
  std::size_t bytes = 0;
  std::size_t count = 0;
  for (const auto& argument : arguments) {
    sql += count == 0 ? "$" : ", $";
    sql += std::to_string(++count);
    bytes += argument.value ? argument.value->size() : 0;
  }
  sql += ") result";
  // libpq sends a large statement before the COMMIT is queued, so a node that is suspended in between would keep its
  // lock. With a cursor, the function runs in a small statement, which is sent together with the COMMIT.
  const bool is_large = bytes >= kLargeCallBytes;
  std::vector<Statement> statements;
  statements.push_back({is_large ? "DECLARE sse_log_call NO SCROLL CURSOR FOR " + sql : sql, std::move(arguments)});
  if (is_large) statements.push_back({"FETCH ALL sse_log_call"});
  return statements;
}

void Link::advance() {
  // The node stops waiting for slow reads and sends new ones, so the queue would otherwise grow without a limit.
  while (!in_flight_ && !queue_.empty() && queue_.front().deadline < host_.loop().now()) {
    takeFirst().failed({"", "the request timed out waiting for the connection"});
  }
  if (in_flight_) return;
  if (state_ == State::Outdated) {
    state_ = State::Open;
    return connection_.open(server_, [this] { advance(); });
  }
  if (queue_.empty() || !connection_.idle()) return;
  in_flight_ = true;
  const auto on_rows = [this](const Rows& rows) {
    takeFirst().done(rows);
    advance();
  };
  connection_.transact(std::exchange(queue_.front().request.statements, {}), on_rows, [this](const SqlError& error) {
    onRejected(advice_.addTo(error, connection_.role(), url_.schema()));
  });
}

Link::Request Link::takeFirst() {
  auto request = std::move(queue_.front().request);
  queue_.pop_front();
  in_flight_ = false;
  return request;
}

void Link::onRejected(const SqlError& error) {
  const auto request = takeFirst();
  if (affectsAllCalls(error)) callbacks_.broken(error);
  request.failed(error);
  advance();
}

Parameter numberParameter(std::uint64_t number) {
  return Parameter::bigint(static_cast<std::int64_t>(std::min<std::uint64_t>(number, INT64_MAX)));
}

std::uint64_t numberAt(const Rows& rows, int row, const char* column) {
  return static_cast<std::uint64_t>(rows.integer(row, column));
}

}  // namespace sse::postgres::transport
