#include "sse/http_client/resolver.h"

#include <algorithm>
#include <utility>

#include "sse/dialer.h"

namespace sse::http_client {
namespace {

constexpr auto kGoodFor = std::chrono::seconds(10);

}  // namespace

Resolver::Resolver(Host& host, std::string name, Names names)
    : host_(host), name_(std::move(name)), names_(std::move(names)) {}

void Resolver::ask(std::weak_ptr<const void> asker, Found found) {
  // Remove callers that have been destroyed, so that they do not accumulate while a lookup hangs.
  std::erase_if(waiting_, [](const Waiting& each) { return each.asker.expired(); });
  waiting_.push_back({std::move(asker), std::move(found)});
  if (std::exchange(looking_, true)) return;
  auto numeric = addressesOf(name_, LookUp::NumericOnly);
  if (!numeric.ok() && host_.loop().now() >= good_until_) return lookUp();
  auto known = numeric.ok() ? std::move(numeric) : known_;
  host_.loop().post([this, alive = std::weak_ptr<bool>(alive_), known = std::move(known)] {
    if (!alive.expired()) settle(known);
  });
}

void Resolver::avoid(const std::string& address) {
  std::erase(avoided_, address);
  avoided_.push_back(address);
  good_until_ = {};
}

void Resolver::lookUp() {
  lookUpName(host_, names_, name_, [this, alive = std::weak_ptr<bool>(alive_)](const Result<Addresses>& found) {
    if (alive.expired()) return;
    if (found.ok()) good_until_ = host_.loop().now() + kGoodFor;
    settle(found);
  });
}

void Resolver::order(Addresses& addresses) {
  const auto at = [&](const std::string& address) { return std::find(addresses.begin(), addresses.end(), address); };
  std::erase_if(avoided_, [&](const std::string& address) { return at(address) == addresses.end(); });
  for (const auto& address : avoided_) std::rotate(at(address), at(address) + 1, addresses.end());
}

void Resolver::settle(Result<Addresses> addresses) {
  looking_ = false;
  known_ = std::move(addresses);
  if (known_.ok()) order(*known_);
  const std::weak_ptr<bool> alive = alive_;
  for (const auto& [asker, found] : std::exchange(waiting_, {})) {
    if (alive.expired()) return;
    if (!asker.expired()) found(known_);
  }
}

}  // namespace sse::http_client
