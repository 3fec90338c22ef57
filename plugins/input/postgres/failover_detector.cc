#include "input/postgres/failover_detector.h"

#include <utility>

#include "shared/postgres/outbox_fence.h"

namespace sse::postgres {
namespace {

constexpr Duration kSlowQuery{2'000};
constexpr Duration kFailoverCheckInterval{1'000};

}  // namespace

FailoverDetector::FailoverDetector(Host& host, Connection& watched)
    : host_(host), watched_(watched), search_(host, {[this](const std::string&) { checkLater(); }}) {}

void FailoverDetector::start(std::string identity) {
  identity_ = std::move(identity);
  if (watched_.hosts().size() > 1) checkLater();
}

void FailoverDetector::stop() {
  timer_.cancel();
  search_.close();
}

void FailoverDetector::checkLater() {
  search_.close();
  timer_ = host_.loop().after(kFailoverCheckInterval, [this] { check(); });
}

void FailoverDetector::check() {
  if (!watched_.hasWaited(kSlowQuery)) return checkLater();
  search_.openAnyOf(watched_.hosts(), [this] { identify(); });
}

/// Another host may be a second pooler for the same server, which the search reaches if the first pool is exhausted.
void FailoverDetector::identify() {
  if (search_.hosts().front() == watched_.hosts().front()) return checkLater();
  search_.transact({{"SELECT " + std::string(kServerIdentity) + "::text AS server"}}, [this](const Rows& rows) {
    if (rows.text(0, "server") == identity_ || !watched_.hasWaited(kSlowQuery)) return checkLater();
    watched_.fail("the server does not respond, and another host in postgres.url is now the primary");
  });
}

}  // namespace sse::postgres
