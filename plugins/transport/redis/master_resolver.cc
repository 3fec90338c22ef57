#include "transport/redis/master_resolver.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "shared/lifetime.h"
#include "sse/host.h"
#include "transport/redis/config.h"
#include "transport/redis/connection.h"
#include "transport/redis/handover.h"
#include "transport/redis/slot_locator.h"

namespace sse::redis {

/// Queries all sentinels in parallel for the master. The server with the most votes wins, because a sentinel that is
/// partitioned from the others keeps reporting the old master. A search for the master waits for an unresponsive
/// sentinel only once; later searches rely on the others. Connections stay open for the next query. Owned by the
/// MasterResolver; lives on the control thread.
class Sentinels {
 public:
  using Done = std::function<void(const Result<Endpoint>& master)>;

  Sentinels(Host& host, const RedisConfig& config) : host_(host), config_(config) {}
  Sentinels(const Sentinels&) = delete;
  Sentinels& operator=(const Sentinels&) = delete;

  /// Calls `done` once, possibly before returning, unless another call cancels this query first. `known` is the master
  /// in use, if any. That master wins a tied vote. While a master is in use, the query is not urgent, so it also waits
  /// for sentinels that were late before. [control]
  void ask(const Endpoint& known, Done done);

 private:
  void ask(const Endpoint& sentinel);
  void question(const Endpoint& sentinel, const std::string& address, bool log_in);
  void take(const std::string& who, const Result<Reply>& reply);
  void close(const std::string& who, const Error& problem);
  void stopWaiting();
  void decide();
  void drop(const std::string& who);
  Done end();

  Host& host_;
  const RedisConfig& config_;
  Endpoint known_;
  bool patient_ = false;
  Done done_;
  std::optional<Lifetime> round_;  ///< exists while the query runs
  std::set<std::string> waiting_;  ///< addresses and name lookups whose response is outstanding
  std::set<std::string> late_;     ///< those that did not respond in time to an earlier query
  std::vector<Endpoint> named_;
  Error problem_;
  std::map<std::string, std::vector<std::string>> addresses_;  ///< resolved addresses of each sentinel
  std::map<std::string, std::shared_ptr<Connection>> connections_;
  Registration timer_;
  Lifetime alive_;
};

namespace {

constexpr Duration kEach{500};       ///< timeout for the remaining sentinels if one has responded
constexpr Duration kTimeout{5'000};  ///< timeout for the first response

}  // namespace

void Sentinels::ask(const Endpoint& known, Done done) {
  end();
  known_ = known;
  patient_ = !known.host.empty();
  done_ = std::move(done);
  round_.emplace();
  timer_ = host_.loop().after(kEach, [this] { stopWaiting(); });
  for (const auto& sentinel : config_.sentinels) waiting_.insert(sentinel.text());
  for (const auto& sentinel : config_.sentinels) {
    if (addresses_.contains(sentinel.text())) {
      ask(sentinel);
      continue;
    }
    lookUpName(host_, config_.names, sentinel.host, [this, sentinel, round = watchOf(round_)](const auto& found) {
      if (round.expired()) return;
      if (!found) return close(sentinel.text(), found.error());
      addresses_[sentinel.text()] = *found;
      ask(sentinel);
    });
  }
}

void Sentinels::ask(const Endpoint& sentinel) {
  const auto addresses = addresses_[sentinel.text()];
  waiting_.erase(sentinel.text());
  for (const auto& address : addresses) waiting_.insert(Endpoint{address, sentinel.port}.text());
  for (const auto& address : addresses) question(sentinel, address, false);
}

/// Queries one sentinel. It authenticates only on demand, because many sentinels have no password and reject AUTH.
void Sentinels::question(const Endpoint& sentinel, const std::string& address, bool log_in) {
  const auto who = Endpoint{address, sentinel.port}.text();
  auto connection = connections_[who];
  if (!connection) {
    const auto broken = [this, who, alive = alive_.watch()](const Error&) {
      if (!alive.expired()) drop(who);
    };
    connection = std::make_shared<Connection>(host_, sentinel, address, config_.credentials->tls(), broken);
    connections_[who] = connection;
    connection->open();
  }
  if (log_in) {
    const auto login = config_.credentials->login();
    connection->send({"AUTH", login.user.empty() ? "default" : login.user, login.password},
                     [](const Result<Reply>&) {});
  }
  const auto answered = [this, sentinel, address, who, log_in, round = watchOf(round_)](const auto& reply) {
    if (round.expired()) return;
    const bool asks_name = !reply && reply.error().code == Code::Unauthenticated;
    if (asks_name && !log_in && config_.credentials->hasPassword()) return question(sentinel, address, true);
    if (!reply) addresses_.erase(sentinel.text());
    take(who, reply);
  };
  connection->send({"SENTINEL", "GET-MASTER-ADDR-BY-NAME", config_.master}, answered);
}

void Sentinels::take(const std::string& who, const Result<Reply>& reply) {
  if (!reply) {
    drop(who);
    return close(who, reply.error());
  }
  const auto place = itemsOf(**reply);
  if (place.size() != 2) return close(who, {Code::NotFound, "redis.master: it knows no \"" + config_.master + "\""});
  auto& master = named_.emplace_back(Endpoint{std::string(textOf(*place[0])), 0});
  const auto port = textOf(*place[1]);
  std::from_chars(port.data(), port.data() + port.size(), master.port);
  close(who, {});
}

/// Stops waiting for `who`, which has responded or failed.
void Sentinels::close(const std::string& who, const Error& problem) {
  if (!problem.text.empty()) problem_ = {problem.code, "sentinel " + who + ": " + problem.text};
  waiting_.erase(who);
  late_.erase(who);
  decide();
}

void Sentinels::stopWaiting() {
  timer_ = host_.loop().after(kTimeout - kEach, [this] {
    for (const auto& who : waiting_) drop(who);
    end()(Error{Code::Timeout, "no sentinel answers"});
  });
  late_.insert(waiting_.begin(), waiting_.end());
  patient_ = false;
  decide();
}

void Sentinels::decide() {
  if (named_.empty() && waiting_.empty()) return end()(Error(problem_));
  if (named_.empty() || !(patient_ ? waiting_.empty() : std::ranges::includes(late_, waiting_))) return;
  const auto votes = [this](const Endpoint& each) {
    return 2 * std::ranges::count(named_, each) + (each == known_ ? 1 : 0);
  };
  const auto master = *std::ranges::max_element(named_, {}, votes);
  for (const auto& who : waiting_) drop(who);
  end()(master);
}

/// Defers destroying the connection, because one of its callbacks may be running.
void Sentinels::drop(const std::string& who) {
  const auto found = connections_.extract(who);
  if (found) host_.loop().post([old = found.mapped()] {});
}

/// Ends the query and returns its callback.
Sentinels::Done Sentinels::end() {
  timer_.cancel();
  round_.reset();
  waiting_.clear();
  named_.clear();
  return std::exchange(done_, nullptr);
}

MasterResolver::MasterResolver(Host& host, const RedisConfig& config)
    : host_(host), config_(config), sentinels_(std::make_unique<Sentinels>(host, config)) {
  place_.handover = std::make_shared<Handover>(host, config);
}

MasterResolver::~MasterResolver() = default;

void MasterResolver::useCluster() {
  rest_.clear();
  locator_ = std::make_unique<SlotLocator>(host_, config_, place_.endpoint);
}

void MasterResolver::find(Done done) {
  if (locator_ && !locator_->isCluster()) locator_.reset();
  if (locator_) return locator_->find(std::move(done));
  done_ = std::move(done);
  if (!rest_.empty()) return offer();
  if (config_.sentinels.empty()) return resolve(config_.servers[next_++ % config_.servers.size()]);
  sentinels_->ask({}, [this](const Result<Endpoint>& master) {
    if (!master) return std::exchange(done_, nullptr)(master.error());
    resolve(*master);
  });
}

void MasterResolver::resolve(const Endpoint& endpoint) {
  place_.endpoint = endpoint;
  lookUpName(host_, config_.names, endpoint.host, [this, alive = alive_.watch()](const auto& addresses) {
    if (alive.expired()) return;
    if (!addresses) return std::exchange(done_, nullptr)(addresses.error());
    rest_ = *addresses;
    addresses_ = rest_.size();
    const auto known = std::ranges::find(rest_, known_);
    if (known != rest_.end()) {
      left_ ? std::rotate(known, known + 1, rest_.end()) : std::rotate(rest_.begin(), known, known + 1);
    }
    offer();
  });
}

void MasterResolver::offer() {
  place_.address = rest_.front();
  rest_.erase(rest_.begin());
  std::exchange(done_, nullptr)(place_);
}

void MasterResolver::confirm(Done done) {
  if (locator_) return locator_->confirm(std::move(done));
  done(place_);
}

void MasterResolver::settle() {
  known_ = place_.address;
  left_ = false;
  rest_.clear();
  if (locator_) locator_->settle();
}

bool MasterResolver::leave() {
  left_ = true;
  return !locator_ && config_.sentinels.empty() && (config_.servers.size() > 1 || addresses_ > 1);
}

void MasterResolver::check(std::function<void(const Endpoint& master)> moved) {
  if (config_.sentinels.empty()) return;
  sentinels_->ask(place_.endpoint, [this, moved = std::move(moved)](const Result<Endpoint>& master) {
    if (master && *master != place_.endpoint) moved(*master);
  });
}

}  // namespace sse::redis
