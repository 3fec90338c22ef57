#include "sse/conformance/transport.h"

#include <string_view>
#include <vector>

#include "sse/conformance/instance.h"
#include "sse/conformance/transport_checks.h"
#include "sse/transport.h"

namespace sse::conformance {
namespace {

bool isToken(std::string_view text) {
  return !text.empty() && text.find_first_of(" \t\r\n,;:\"()<>@[]{}?=") == std::string_view::npos;
}

/// Why nodes cannot be connected back to back; empty where they can.
std::string reasonToSkip(const Subject& subject) {
  Check unheard;
  Instance instance(unheard, subject);
  if (!instance.made() || !instance.configure()) return "the plugin rejects its settings";
  auto& transport = instance.as<Transport>();
  if (!transport.upgrades().empty()) return {};
  const auto is = transport.guarantees();
  return std::string("upgrades() names no protocol, and guarantees() says ") +
         (is.ordered ? "ordered" : "not ordered") + (is.durable ? ", durable" : ", not durable") +
         ": its events do not pass through the node's port";
}

Guarantees guaranteesOf(const Subject& subject) {
  Check unheard;
  Instance instance(unheard, subject);
  return instance.made() ? instance.as<Transport>().guarantees() : Guarantees{};
}

void checkLog(Report& report, const Subject& subject) {
  const auto run = [&](const char* name, void (*body)(Check&, const Subject&)) {
    return report.run(name, [&](Check& check) { body(check, subject); });
  };
  if (!run("log: events are numbered, and delivered once, in order and unchanged", checkLogEvents)) return;
  run("log: a repeated Idempotency-Key returns the first event's number", checkLogKeys);
  run("log: older events are read page by page", checkLogOlder);
  run("log: events for several channels appear in each of them", checkLogLabels);
  const auto promised = guaranteesOf(subject);
  if (promised.marks) run("log: marks are preserved, including those of events without a body", checkLogMarks);
  if (promised.durable) run("log: the log continues after a restart", checkLogRestart);
}

void checkOffer(Check& check, const Subject& subject) {
  Instance instance(check, subject);
  if (!instance.made()) return;
  auto& transport = instance.as<Transport>();
  Guarantees before;
  instance.call("guarantees", [&] { before = transport.guarantees(); });
  if (!instance.configure()) return;
  std::vector<std::string> upgrades;
  instance.call("upgrades", [&] { upgrades = transport.upgrades(); });
  for (const auto& protocol : upgrades) {
    check.expect(isToken(protocol), "protocol names that are valid in an Upgrade header", inQuotes(protocol),
                 "rename it");
  }
  if (!instance.start()) return;
  instance.turn();
  const auto after = transport.guarantees();
  check.expect(before.ordered == after.ordered && before.durable == after.durable, "constant guarantees",
               "different ones after start", "return guarantees that do not depend on the plugin's state");
  check.expect(transport.upgrades() == upgrades, "the same protocols after start", "others",
               "determine them in configure");
}

}  // namespace

void checkTransport(Report& report, const Subject& subject) {
  report.run("transport: declares its guarantees and protocols", [&](Check& check) { checkOffer(check, subject); });
  if (guaranteesOf(subject).log) return checkLog(report, subject);
  const auto reason = reasonToSkip(subject);
  const auto run = [&](const char* name, void (*body)(Check&, const Subject&)) {
    return report.run(name, [&](Check& check) {
      if (!reason.empty()) return check.skip(reason);
      body(check, subject);
    });
  };
  if (!run("transport: events of all kinds arrive once, in order, unchanged, both ways", checkEvents)) return;
  run("transport: many and large events arrive", checkVolume);
  run("transport: a starting node receives its peer's events and checkpoint", checkFill);
  run("transport: a broken connection resumes without loss or duplicates", checkResume);
  run("transport: evicted events are reported as a hole", checkHole);
  run("transport: a removed peer is disconnected", checkRemoved);
  run("transport: invalid data from unknown clients is tolerated", checkStrangers);
  run("transport: a stalled peer uses bounded memory and does not delay others", checkStuckPeer);
  run("transport: events are acknowledged only when every peer has them", checkAcknowledged);
}

}  // namespace sse::conformance
