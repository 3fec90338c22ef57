#include "transport/nats/session.h"

#include <random>
#include <utility>

namespace sse::nats {
namespace {

constexpr Duration kPause{100};  ///< reconnect delay; jitter adds up to the same amount

Duration pauseBeforeConnecting() {
  thread_local std::minstd_rand random{std::random_device{}()};
  return kPause + Duration(random() % static_cast<unsigned>(kPause.count()));
}

}  // namespace

Session::Session(Host& host, Login& login, std::string stream, Callbacks callbacks)
    : host_(host), login_(login), stream_(std::move(stream)), callbacks_(std::move(callbacks)), alive_(std::in_place) {}

void Session::connect() {
  using Opened = Result<std::shared_ptr<Connection>>;
  const auto outcome =
      std::make_shared<Opened>(Error{Code::Unavailable, "too many calls are waiting for a worker thread"});
  host_.offload([access = login_.forNewConnection(), outcome] { *outcome = Connection::open(access); },
                [this, alive = watchOf(alive_), outcome] {
                  if (alive.expired()) return;
                  *outcome ? onOpened(std::move(**outcome)) : fail(outcome->error().text);
                });
}

void Session::onOpened(std::shared_ptr<Connection> connection) {
  connection_ = std::move(connection);
  login_.onConnected();
  health_.begin(runningTime());
  connection_->start(host_.loop(), {callbacks_.arrived, [this](const std::string& reason) { fail(reason); }});
  callbacks_.opened();
}

void Session::reconnect(Duration pause) {
  callbacks_.closing();
  if (connection_) connection_->silence();
  connection_.reset();
  health_.begin(runningTime());
  callbacks_.closed();
  retry_ = host_.loop().after(pause, [this] { connect(); });
}

void Session::fail(const std::string& reason) {
  callbacks_.failed(reason);
  if (connection_ && !health_.isFollowing()) login_.avoid(connection_->server());
  reconnect(pauseBeforeConnecting());
}

void Session::stop() {
  alive_.reset();
  retry_.cancel();
  connection_.reset();
}

void Session::checkTimeout() {
  if (!connection_) return;
  if (connection_->takeActivity()) health_.onData(runningTime());
  if (!health_.isOverdue(runningTime())) return;
  // A permission error explains the timeout only if there has been no progress since.
  const bool forbidden = permission_error_.at >= health_.heard();
  fail("the NATS server is not responding" + (forbidden ? ": " + permission_error_.text : ""));
}

void Session::notePermissionError(std::string_view text) { permission_error_ = {std::string(text), runningTime()}; }

void Session::request(const std::string& operation, const std::string& body, Connection::Answer done) {
  if (connection_) connection_->request("$JS.API." + operation + "." + stream_, body, std::move(done));
}

}  // namespace sse::nats
