#include "transport/postgres/session.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sse/messages.h"
#include "transport/postgres/config.h"

namespace sse::postgres::transport {
namespace {

constexpr Duration kReconnectStep{100};
constexpr int kMaxReconnectSteps = 10;
constexpr Duration kKeepAliveInterval{5'000};
constexpr std::size_t kMaxFormerEpochs = 100;

}  // namespace

Session::Session(Host& host, UrlOption& url, Duration timeout, Callbacks callbacks)
    : host_(host),
      url_(url),
      callbacks_(std::move(callbacks)),
      appends_(host, timeout, {failure()}),
      feed_(host, timeout, {failure(), callbacks_.notified}),
      requests_(host, timeout, {failure()}) {}

Connection::Rejected Session::failure() {
  return [this](const SqlError& error) { fail(error); };
}

void Session::connect() {
  reconnect_.cancel();
  appends_.open(url_.read(), [this] { enter(); });
}

void Session::enter() {
  const auto known_epoch = Parameter::text(epoch_ == Tag{} ? "" : text(epoch_));
  auto call = appends_.call(
      "enter", {Parameter::bigint(kFormat), known_epoch, numberParameter(reached_), Parameter::text(former_epochs_)});
  // This is a setting instead of an argument, because the database may have the functions of an older version.
  const auto age = std::chrono::duration_cast<Duration>(host_.loop().now() - reached_at_);
  call.insert(call.begin(), Statement{"SET LOCAL sse_log.reached_ms_ago = " + std::to_string(age.count())});
  appends_.send({std::move(call), [this](const Rows& entry) { openOtherLinks(entry); }, failure()});
}

void Session::advanceTo(std::uint64_t number) {
  if (std::exchange(reached_, number) != number) reached_at_ = host_.loop().now();
}

void Session::openOtherLinks(const Rows& entry) {
  feed_.follow(appends_);
  requests_.follow(appends_);
  const auto token = entry.text(0, "token");
  const bool is_new_epoch = entry.bytes(0, "log_epoch") != text(epoch_);
  const auto finish = [this, entry, token, is_new_epoch](const Rows& start) {
    if (is_new_epoch) enterEpoch(entry.text(0, "log_epoch"), numberAt(start, 0, "result"));
    is_open_ = true;
    keepAlive();
    callbacks_.entered({std::exchange(token_, token) != token, numberAt(entry, 0, "newest_notice")});
  };
  auto call = is_new_epoch ? requests_.call("start", {Parameter::text(token)})
                           : requests_.call("check", {Parameter::text(token), numberParameter(reached_)});
  requests_.send({std::move(call), finish, failure()});
}

void Session::enterEpoch(const std::string& epoch, std::uint64_t after) {
  if (epoch_ != Tag{}) {
    const std::string before(text(epoch_));
    former_epochs_ = (before + " " + former_epochs_).substr(0, kMaxFormerEpochs * (before.size() + 1));
    host_.log().write(Level::Warning, "postgres-other-log", "the event log was replaced, so clients receive a gap",
                      {{"log", epoch}, {"before", before}});
  }
  epoch.copy(epoch_.data(), epoch_.size());
  reached_ = after;
  host_.bus().publish(LogChanged{LogChanged::State::Entered, epoch_, after});
}

/// Keeps proxies from closing the append connection as idle. The other two are used every second.
void Session::keepAlive() {
  keep_alive_ = host_.loop().after(kKeepAliveInterval, [this] {
    failures_ = 0;
    keepAlive();
    appends_.send({appends_.call("check", {token(), numberParameter(0)})});
  });
}

void Session::moveTo(const Link& other) {
  for (auto* link : {&appends_, &feed_, &requests_}) link->follow(other);
}

void Session::fail(const SqlError& error) {
  if (reconnect_.active()) return;
  failures_ = std::min(failures_ + 1, kMaxReconnectSteps);
  reconnect_ = host_.loop().after(failures_ * kReconnectStep, [this] { connect(); });
  keep_alive_.cancel();
  is_open_ = false;
  callbacks_.failed(error);
  for (auto* link : {&appends_, &feed_, &requests_}) link->close();
}

}  // namespace sse::postgres::transport
