#include "shared/postgres/listen_probe.h"

#include <utility>

namespace sse::postgres {
namespace {

constexpr Duration kProbeSendTimeout{3'000};
constexpr Duration kProbeDeliveryTimeout{500};

}  // namespace

ListenProbe::ListenProbe(Host& host, std::function<void(bool)> done)
    : host_(host), done_(std::move(done)), sender_(host, {[this](const std::string&) { end(false); }}) {}

void ListenProbe::start(const std::string& url, const std::string& channel) {
  giveUpAfter(kProbeSendTimeout);
  sender_.open(url, [this, statement = "NOTIFY " + quoteIdentifier(channel)] {
    sender_.run(statement, [this](const Rows&) { giveUpAfter(kProbeDeliveryTimeout); });
  });
}

void ListenProbe::cancel() {
  timeout_.cancel();
  sender_.close();
}

void ListenProbe::giveUpAfter(Duration delay) {
  timeout_ = host_.loop().after(delay, [this] { end(false); });
}

void ListenProbe::end(bool arrived) {
  cancel();
  done_(arrived);
}

}  // namespace sse::postgres
