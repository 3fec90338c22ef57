#include "sse/conformance/discovery.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "sse/conformance/instance.h"
#include "sse/conformance/process.h"
#include "sse/internal/observed_instance.h"
#include "sse/messages.h"

namespace sse::conformance {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kMostAtOnce = 100;

using Heard = std::shared_ptr<std::vector<MembershipChanged>>;

bool same(const Member& a, const Member& b) {
  return a.name == b.name && a.address == b.address && a.http_port == b.http_port && a.state == b.state &&
         a.self == b.self;
}

std::string shown(const Member& member) { return inQuotes(member.address + ":" + std::to_string(member.http_port)); }

void expectValid(Check& check, const Member& member) {
  const bool text = member.address.find_first_of(" \t\r\n/[]@") == std::string::npos;
  check.expect(!member.address.empty() && text, "members with a host name or a numeric address without brackets",
               shown(member), "publish the address that other nodes connect to");
  check.expect(member.http_port != 0, "members with a port", shown(member), "publish the port of the HTTP endpoint");
}

void expectValid(Check& check, const MembershipChanged& message, const Subject& subject) {
  check.expect(message.source == subject.descriptor->name, "messages with source " + inQuotes(subject.descriptor->name),
               inQuotes(message.source), "set source to the plugin's name");
  for (const auto& member : message.members) expectValid(check, member);
  for (std::size_t i = 0; i < message.members.size(); ++i) {
    for (std::size_t j = i + 1; j < message.members.size(); ++j) {
      check.expect(!same(message.members[i], message.members[j]), "each member once",
                   shown(message.members[i]) + " twice", "remove duplicates before publishing");
    }
  }
}

void expectChanges(Check& check, const std::vector<MembershipChanged>& heard) {
  for (std::size_t i = 1; i < heard.size(); ++i) {
    if (heard[i - 1].partial != heard[i].partial) continue;
    const auto& a = heard[i - 1].members;
    const auto& b = heard[i].members;
    check.expect(!std::equal(a.begin(), a.end(), b.begin(), b.end(), same), "a message only when the list changes",
                 "the same list of " + std::to_string(b.size()) + " members again",
                 "compare the list with the last one published");
  }
}

/// Waits for the first message; time passes on the plugin's clock too.
bool heardAny(Instance& instance, const Heard& heard) {
  return instance.runUntil(
      [&] {
        instance.loop().skip(5ms);
        return !heard->empty();
      },
      5s);
}

std::string notReady(Instance& instance) {
  Readiness ready;
  instance.call("ready", [&] { ready = instance.plugin().ready(); });
  return ready.ready ? "none" : "none; the plugin reports that it is not ready: " + inQuotes(ready.reason);
}

/// Starts the plugin and waits for a complete list. Without one, the check continues, and can fail but not pass.
bool started(ObservedInstance& observed, Heard& heard) {
  auto& instance = observed.instance();
  auto& check = instance.check();
  if (!instance.made()) return false;
  heard = instance.host().bus().record<MembershipChanged>();
  instance.host().info().http_port = 8080;
  if (!observed.run()) return false;
  if (!heardAny(instance, heard)) {
    return check.expect(false, "a first MembershipChanged soon after start", notReady(instance),
                        "publish the known members, even if the list is empty");
  }
  const bool is_complete = observed.advanceUntil([&] {
    const bool has_response = !observed.usesNetwork() || observed.network().traffic().responses > 0;
    return has_response && !std::ranges::all_of(*heard, &MembershipChanged::partial);
  });
  if (!observed.skipIfUnreachable() && !is_complete) {
    check.skip("the plugin published only partial lists; use --set to give it a source of members");
  }
  return true;
}

/// Lets a plugin that polls a service handle further responses.
void awaitMorePolls(ObservedInstance& observed) {
  auto& check = observed.instance().check();
  if (!observed.usesNetwork() || check.skipped()) return;
  const auto& traffic = observed.network().traffic();
  for (int poll = 0; poll < 2; ++poll) {
    const auto before = traffic.responses;
    if (observed.advanceUntil([&] { return traffic.responses > before; })) continue;
    return check.skip(
        "too few responses arrived; shorten the plugin's polling interval with --set, or raise --timeout");
  }
}

void checkFirst(Check& check, const Subject& subject) {
  ObservedInstance observed(check, subject);
  Heard heard;
  if (!started(observed, heard)) return;
  const auto has_member = [&] {
    return std::ranges::any_of(*heard, [](const auto& message) { return !message.members.empty(); });
  };
  if (!has_member()) awaitMorePolls(observed);
  for (const auto& message : *heard) expectValid(check, message, subject);
  if (!has_member() && !check.skipped()) check.skip("all lists were empty; add a member to the plugin's source");
}

void checkUnchanged(Check& check, const Subject& subject) {
  ObservedInstance observed(check, subject);
  const auto threads_before = threads();
  Heard heard;
  if (!started(observed, heard)) return;
  awaitMorePolls(observed);
  if (!observed.usesNetwork() && !std::ranges::includes(threads_before, threads())) {
    check.skip("the plugin has its own thread, which does not follow the simulated clock");
  }
  observed.instance().pass(10min, 1s);
  observed.awaitResponses();
  expectChanges(check, *heard);
  for (const auto& message : *heard) expectValid(check, message, subject);
}

void checkJumps(Check& check, const Subject& subject) {
  ObservedInstance observed(check, subject);
  auto& instance = observed.instance();
  Heard heard;
  if (!started(observed, heard)) return;
  const auto before = heard->size();
  for (const auto jump : {Duration(1h), Duration(24h), Duration(24h * 365)}) {
    instance.loop().skip(jump);
    observed.awaitResponses();
    instance.pass(1s, 10ms);
  }
  awaitMorePolls(observed);
  const auto more = heard->size() - before;
  check.expect(more < kMostAtOnce, "few messages after the clock jumps", std::to_string(more),
               "treat the elapsed time as a single interval");
  expectChanges(check, *heard);
}

void checkEnd(Check& check, const Subject& subject) {
  ObservedInstance observed(check, subject);
  auto& instance = observed.instance();
  Heard heard;
  if (!started(observed, heard)) return;
  // Stop the plugin while a request is in flight, if it sends any.
  for (Duration passed{0}; observed.usesNetwork() && passed < 10min; passed += 100ms) {
    if (observed.network().expectsResponse()) break;
    instance.loop().skip(100ms);
    instance.turn(0);
  }
  instance.stop();
  instance.turn(0);  // what was published before may still be on its way
  const auto before = heard->size();
  observed.awaitResponses();
  instance.pass(1h, 1min);
  check.expect(heard->size() == before, "no MembershipChanged after stop", std::to_string(heard->size() - before),
               "before publishing, check a weak reference that stop invalidates");
}

}  // namespace

void checkDiscovery(Report& report, const Subject& subject) {
  const auto run = [&](const char* name, void (*body)(Check&, const Subject&)) {
    return report.run(name, [&](Check& check) { body(check, subject); });
  };
  if (!run("discovery: members are published soon after start, under the plugin's name, and valid", checkFirst)) return;
  run("discovery: a list that has not changed is not published again", checkUnchanged);
  run("discovery: clock jumps are tolerated", checkJumps);
  run("discovery: nothing is published after stop", checkEnd);
}

}  // namespace sse::conformance
