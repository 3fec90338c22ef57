#include "transport/postgres/wakeups.h"

#include <string>
#include <utility>

namespace sse::postgres::transport {
namespace {

constexpr Duration kListeningInterval{1'000};
constexpr Duration kPollingInterval{50};

}  // namespace

Wakeups::Wakeups(Host& host, Link& link, std::function<void()> wake)
    : host_(host),
      link_(link),
      wake_(std::move(wake)),
      polling_(host.metrics().gauge("sse_postgres_log_polling",
                                    "1 if the node polls the event log because notifications do not arrive")),
      probe_listener_(host, {[this](const std::string&) { decide(false); }, [this] { probe_.notified(); }}),
      probe_(host, [this](bool arrived) { decide(arrived); }) {}

void Wakeups::start() {
  stop();
  schedule();
  const auto on_process = [this](const Rows& rows) {
    rows.text(0, "process") == link_.process() ? decide(true) : probe();
  };
  link_.send({{Statement{"SELECT pg_backend_pid()::text AS process"}}, on_process});
}

void Wakeups::stop() {
  is_listening_ = false;
  timer_.cancel();
  probe_.cancel();
  probe_listener_.close();
}

void Wakeups::schedule() {
  timer_ = host_.loop().after(is_listening_ ? kListeningInterval : kPollingInterval, [this] {
    schedule();
    wake_();
  });
}

/// The probe has its own notification channel. In transaction mode, a LISTEN stays on the pooler's server connection,
/// so the application's queries would otherwise receive a notification for every append.
void Wakeups::probe() {
  const auto channel = "sse-log-probe-" + std::string(text(host_.node().tag));
  probe_listener_.open(link_.server(), [this, channel] {
    probe_listener_.run("LISTEN " + quoteIdentifier(channel),
                        [this, channel](const Rows&) { probe_.start(link_.server(), channel); });
  });
}

void Wakeups::decide(bool can_listen) {
  probe_.cancel();
  probe_listener_.close();
  if (!can_listen) return reportPolling(ListenProbe::kNotArriving);
  const auto on_listening = [this](const Rows&) {
    is_listening_ = true;
    polling_.set(0);
  };
  const auto on_failure = [this](const SqlError& error) {
    if (!error.state.empty()) reportPolling("LISTEN has failed: " + error.message);
  };
  link_.send({{Statement{kSetListenerTimeout}, Statement{"LISTEN sse_log"}}, on_listening, on_failure});
}

void Wakeups::reportPolling(const std::string& why) {
  polling_.set(1);
  host_.log().write(Level::Info, "postgres-log-polling", why + "; polling the event log every 50 ms instead");
}

}  // namespace sse::postgres::transport
