#include "sse/internal/observed_instance.h"

#include <chrono>
#include <cstddef>

namespace sse::conformance {

ObservedInstance::ObservedInstance(Check& check, const Subject& subject)
    : subject_(subject), instance_(check, subject) {
  host_.forwardTo(instance_.host());
}

bool ObservedInstance::run() {
  const auto kind = subject_.descriptor->kind;
  if (kind != Kind::Auth && kind != Kind::Discovery) return instance_.run();
  if (!instance_.made() || !configure() || !instance_.start()) return false;
  awaitResponses();
  return true;
}

bool ObservedInstance::configure() {
  auto& check = instance_.check();
  const auto json = settingsOf(check, subject_);
  if (json.empty()) return false;
  Result<void> configured;
  if (!instance_.call("configure", [&] { configured = instance_.plugin().configure(host_, json); })) return false;
  if (configured) return true;
  return check.expect(false, "the settings to be accepted", "the error " + inQuotes(configured.error().text),
                      "provide the required options with --set key=value");
}

void ObservedInstance::awaitResponses() {
  instance_.turn(0);  // a posted call may send a request
  if (!host_.expectsResponse()) return;
  // The limit is for long polling, where a request is always pending.
  (void)instance_.await([this] { return !host_.expectsResponse(); }, std::chrono::seconds(2));
  instance_.turn(0);  // delivers what the plugin has published
}

bool ObservedInstance::advanceUntil(const std::function<bool()>& done) {
  constexpr Duration kStep{100};
  constexpr std::size_t kMaxFailures = 3;
  const auto deadline = Clock::now() + subject_.timeout;
  const auto& traffic = host_.traffic();
  for (Duration passed{0}; !done(); passed += kStep) {
    const bool is_unreachable = traffic.responses == 0 && traffic.failures >= kMaxFailures;
    if (is_unreachable || passed > std::chrono::minutes(10) || Clock::now() > deadline) return false;
    instance_.pass(kStep, kStep);
    if (!usesNetwork()) instance_.turn();  // gives real time to I/O that the host cannot see
    awaitResponses();
  }
  return true;
}

bool ObservedInstance::skipIfUnreachable() {
  if (!usesNetwork() || host_.traffic().responses > 0) return false;
  instance_.check().skip(
      "the plugin's service did not respond, or returned only errors; start it without TLS, and pass its address with "
      "--set");
  return true;
}

}  // namespace sse::conformance
