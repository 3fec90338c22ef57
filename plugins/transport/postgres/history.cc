#include "transport/postgres/history.h"

#include <algorithm>
#include <utility>

#include "transport/postgres/read_result.h"

namespace sse::postgres::transport {
namespace {

constexpr std::size_t kMaxLastEvents = 10'000;  ///< upper limit of N in `?last=N`
constexpr Duration kMaxSearchTime{15'000};      ///< for `?last=N`; the node has stopped waiting by then
constexpr std::size_t kMaxDelayedReads = 256;   ///< more than the node has in flight

bool wantsAllChannels(const OlderEventsWanted& wanted) {
  return std::ranges::find(wanted.channels, kEveryChannel) != wanted.channels.end();
}

Parameter channelsParameter(const OlderEventsWanted& wanted) {
  ByteaArray names;
  if (wantsAllChannels(wanted)) return names.parameter();
  for (const auto& name : wanted.channels) names.add(name);
  names.add("");  // broadcasts and holes
  return names.parameter();
}

}  // namespace

History::History(Host& host, Session& session, std::function<void(std::uint64_t)> found_end)
    : host_(host),
      session_(session),
      found_end_(std::move(found_end)),
      subscription_(
          host.bus().subscribe<OlderEventsWanted>([this](const OlderEventsWanted& wanted) { read(wanted); })) {}

void History::resume() {
  is_paused_ = false;
  for (const auto& wanted : std::exchange(delayed_, {})) read(wanted);
}

void History::read(const OlderEventsWanted& wanted) {
  if (!session_.isOpen()) return fail(wanted.ticket);
  if (is_paused_ && wanted.last == 0)
    return delayed_.size() < kMaxDelayedReads ? delayed_.push_back(wanted) : fail(wanted.ticket);
  if (wanted.last == 0) return readPage(wanted);
  const auto deadline = host_.loop().now() + kMaxSearchTime;
  wanted.last == 1 && wantsAllChannels(wanted) ? findEnd(wanted, deadline) : findLast(wanted, deadline);
}

void History::readPage(const OlderEventsWanted& wanted) {
  const auto on_rows = [this, ticket = wanted.ticket, until = wanted.until](const Rows& rows) {
    auto page = ReadResult::of(rows, session_.epoch());
    const auto upto = page.upto == INT64_MAX ? until : page.upto;
    host_.bus().publish(OlderEventsRead{ticket, std::move(page.batch), upto, page.lost});
  };
  auto& link = session_.requests();
  auto call = link.call("page", {session_.token(), channelsParameter(wanted), numberParameter(wanted.after),
                                 numberParameter(wanted.until)});
  link.send({std::move(call), on_rows, failure(wanted.ticket)});
}

/// The node measures its lag with this request, so it uses the feed's link instead of waiting behind pages.
void History::findEnd(const OlderEventsWanted& wanted, Clock::time_point deadline) {
  const auto on_rows = [this, wanted, deadline](const Rows& rows) {
    const auto newest = numberAt(rows, 0, "result");
    if (newest >= wanted.until) return findLast(wanted, deadline);
    host_.bus().publish(OlderEventsRead{.ticket = wanted.ticket, .upto = newest > 0 ? newest - 1 : 0});
    found_end_(newest);
  };
  auto& link = session_.feed();
  link.send({link.call("check", {session_.token(), numberParameter(0)}), on_rows, failure(wanted.ticket)});
}

/// Searches in steps, so that other requests can run in between.
void History::findLast(const OlderEventsWanted& wanted, Clock::time_point deadline) {
  if (host_.loop().now() > deadline) return fail(wanted.ticket);
  const auto on_rows = [this, wanted, deadline](const Rows& rows) {
    auto rest = wanted;
    rest.until = numberAt(rows, 0, "upto");
    rest.last = numberAt(rows, 0, "missing");
    if (rest.last > 0) return findLast(rest, deadline);
    host_.bus().publish(OlderEventsRead{.ticket = rest.ticket, .upto = rest.until});
  };
  auto& link = session_.requests();
  auto call = link.call("last", {session_.token(), channelsParameter(wanted), numberParameter(wanted.until),
                                 numberParameter(std::min(wanted.last, kMaxLastEvents))});
  link.send({std::move(call), on_rows, failure(wanted.ticket)});
}

void History::fail(std::uint64_t ticket) { host_.bus().publish(OlderEventsRead{.ticket = ticket, .failed = true}); }

Connection::Rejected History::failure(std::uint64_t ticket) {
  return [this, ticket](const SqlError&) { fail(ticket); };
}

}  // namespace sse::postgres::transport
