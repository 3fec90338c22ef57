#include <algorithm>
#include <iterator>
#include <string>
#include <vector>

#include "sse/conformance/cluster.h"
#include "sse/conformance/names.h"
#include "sse/conformance/transport_checks.h"
#include "sse/transport.h"

namespace sse::conformance {
namespace {

constexpr int kMany = 20'000;
constexpr std::size_t kLarge = std::size_t{4} << 20;

using Entry = FakeJournal::Entry;
using Entries = std::vector<Entry>;

/// Events that differ in every field.
Entries samples() {
  const std::string body = "event: e\ndata: täxt \xE2\x82\xAC \"'\\\ndata: second line\nretry: 5\n";
  return {{.channel = "c", .body = "data: 1\n"},
          {.channel = "a/b c?&=", .publisher_id = "order-17", .idempotency = "key\x01\xFF", .body = body},
          {.kind = EventKind::Client, .channel = "c", .client = "client 1", .body = "data: 2\n"},
          {.kind = EventKind::Broadcast, .publisher_id = "p", .body = "data: 3\n"},
          {.kind = EventKind::DeleteChannel, .channel = "c"},
          {.kind = EventKind::CloseClient, .channel = "c", .client = "client 1"},
          {.channel = std::string(256, 'n'), .publisher_id = std::string(128, 'i'), .body = "data:\n"},
          {.channel = "c", .body = "data: last\n"}};
}

/// Events that only some transports carry.
Entries labelled() {
  return {{.kind = EventKind::Several, .channel = "c", .body = "data: 4\n", .more_channels = "d\na b\n"},
          {.kind = EventKind::Restricted, .channel = "c", .publisher_id = "p", .body = "data: 5\n"},
          {.kind = EventKind::Restricted, .channel = "c", .body = "data: 6\n", .more_channels = "d\n"}};
}

/// What a node has of another's events, as that one numbered them.
Entries arrived(const ClusterNode& at, const Tag& origin) {
  Entries found;
  for (auto& entry : at.journal().entries()) {
    if (entry.id.origin != origin) continue;
    entry.position = entry.id.number;
    found.push_back(std::move(entry));
  }
  return found;
}

/// The name of the first field in which two events differ.
std::string difference(const Entry& a, const Entry& b) {
  if (a.id != b.id) return "number " + std::to_string(b.id.number) + " instead of " + std::to_string(a.id.number);
  if (a.kind != b.kind) return "another kind";
  if (a.channel != b.channel) return "channel " + inQuotes(b.channel) + " instead of " + inQuotes(a.channel);
  if (a.client != b.client) return "client " + inQuotes(b.client) + " instead of " + inQuotes(a.client);
  if (a.publisher_id != b.publisher_id) {
    return "publisher's id " + inQuotes(b.publisher_id) + " instead of " + inQuotes(a.publisher_id);
  }
  if (a.idempotency != b.idempotency) return "another idempotency";
  if (a.more_channels != b.more_channels) return "other channels";
  return "body " + inQuotes(b.body) + " instead of " + inQuotes(a.body);
}

void expectSame(Check& check, const ClusterNode& from, const ClusterNode& at) {
  const auto sent = arrived(from, from.tag());
  const auto got = arrived(at, from.tag());
  check.expect(at.repeats == 0, "each event once", std::to_string(at.repeats) + " duplicates",
               "resume from the link's last position");
  check.expect(at.holes.empty(), "no hole, because all events are retained", std::to_string(at.holes.size()),
               "report a hole only when JournalRead has one");
  const auto end = std::mismatch(sent.begin(), sent.end(), got.begin(), got.end());
  if (end.first == sent.end() && end.second == got.end()) return;
  const auto what = end.second == got.end() ? "one missing" : difference(*end.first, *end.second);
  check.expect(false, "the peer's events, in order and unchanged",
               what + " at event " + std::to_string(end.first - sent.begin() + 1),
               "deliver exactly what the journal returned");
}

/// Waits until the last event of each has come to the other.
bool settled(Cluster& cluster) {
  auto& a = cluster[0];
  auto& b = cluster[1];
  return cluster.runUntil([&] {
    return b.journal().highest(a.tag()) >= a.journal().highest(a.tag()) &&
           a.journal().highest(b.tag()) >= b.journal().highest(b.tag());
  });
}

void expectBoth(Check& check, Cluster& cluster) {
  const bool all = settled(cluster);
  expectSame(check, cluster[0], cluster[1]);
  expectSame(check, cluster[1], cluster[0]);
  check.expect(all, "the last event at the other node", "none in 20 s", "read the journal on EventsAppended");
}

bool contains(const std::vector<CheckpointReceived>& received, const Tag& node, std::uint64_t position) {
  return std::any_of(received.begin(), received.end(), [&](const CheckpointReceived& message) {
    return message.checkpoint.node == node && message.checkpoint.position >= position;
  });
}

}  // namespace

void checkEvents(Check& check, const Subject& subject) {
  Cluster cluster(check, subject, 2);
  if (!cluster.ok() || !cluster.link()) return;
  auto entries = samples();
  const auto promised = cluster.instance(0).as<Transport>().guarantees();
  std::ranges::copy_if(labelled(), std::back_inserter(entries), [&promised](const Entry& entry) {
    return promised.carries(entry.kind, !entry.more_channels.empty());
  });
  for (const auto& sample : entries) {
    cluster[0].publish(sample);
    cluster[1].publish(sample);
    cluster.runUntil([turned = false]() mutable { return std::exchange(turned, true); });
  }
  expectBoth(check, cluster);
  expectTidyNames(cluster.instance(0));
}

void checkVolume(Check& check, const Subject& subject) {
  Cluster cluster(check, subject, 2);
  if (!cluster.ok() || !cluster.link()) return;
  for (int i = 0; i < kMany; ++i) {
    cluster[0].journal().append({.channel = "c", .body = "data: " + std::to_string(i) + "\n"});
    if (i % 10 == 0) cluster[1].journal().append({.channel = "d", .body = "data: " + std::to_string(i) + "\n"});
  }
  for (int i = 0; i < 3; ++i) {
    cluster[0].publish({.channel = "c", .body = "data: " + std::string(kLarge, static_cast<char>('x' + i)) + "\n"});
    cluster[1].publish({.channel = "c", .body = "data: " + std::string(kLarge, static_cast<char>('a' + i)) + "\n"});
  }
  expectBoth(check, cluster);
}

void checkFill(Check& check, const Subject& subject) {
  Cluster cluster(check, subject, 2);
  if (!cluster.ok()) return;
  auto& old = cluster[0];
  auto& fresh = cluster[1];
  old.ready();
  for (int i = 0; i < 100; ++i) old.publish(std::to_string(i));
  fresh.add(old);
  bool whole = false;
  const auto watching = cluster.instance(1).host().bus().subscribe<LinkChanged>([&](const LinkChanged& changed) {
    if (changed.filled) whole = fresh.journal().highest(old.tag()) >= 100;
  });
  const bool filled = cluster.runUntil([&] { return fresh.filledFrom(old); });
  if (!check.expect(filled, "a LinkChanged with `filled`", "none in 20 s",
                    "publish it after all events have been delivered")) {
    return;
  }
  check.expect(whole, "`filled` after all of the peer's events", "`filled` before the last event",
               "publish it after the PeerEvents");
  expectSame(check, old, fresh);
  const auto link = fresh.link(old);
  check.expect(link.tag == old.tag() && !link.name.empty(), "the peer's tag and name in LinkChanged", "others or none",
               "set them from the peer's handshake");
  const bool told = cluster.runUntil([&] { return contains(*fresh.checkpoints, old.tag(), 100); });
  check.expect(told, "a CheckpointReceived from the peer that matches the received events", "none in 20 s",
               "send Journal::checkpoint() with the events");
}

}  // namespace sse::conformance
