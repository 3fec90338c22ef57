#include "transport/nats/value_stream.h"

#include <algorithm>
#include <set>
#include <utility>

#include "sse/messages.h"
#include "sse/units.h"
#include "transport/nats/jetstream.h"
#include "transport/nats/names.h"

namespace sse::nats {
namespace {

constexpr std::uint64_t kEnd = UINT64_MAX - 1;
constexpr std::size_t kPageRows = 2000;
constexpr std::size_t kPageBytes = 1 << 20;
constexpr std::int64_t kForRemoval = 2;   ///< messages to compact for each removal
constexpr Duration kAbandoned{1'000};     ///< a chain counts as abandoned after this long without a new message
constexpr Duration kBeforePurge{10'000};  ///< delay of a purge, for nodes still loading from the previous floor
constexpr Duration kCatchUp{2'000};       ///< how long a compaction may read the saves of other nodes

Error away() { return {Code::Unavailable, "the connection to NATS was closed"}; }
Error busy() { return {Code::Conflict, "another node is saving"}; }
Error unreadable() { return {Code::Unavailable, "the values stream cannot be read"}; }

/// Returns the sequence number that a message contains as its data, or 0 if there is no such message. That number is
/// either the floor or the end of a *claim*, the range of numbers that a chain has reserved.
Result<std::uint64_t> readNumber(const Message& answer) {
  const auto found = readFound(answer);
  if (!found && found.error().code != Code::NotFound) return found.error();
  return parseNumber<std::uint64_t>(found ? found->message.data() : "").value_or(0);
}

bool isFullPage(const std::deque<Found>& page) {
  std::size_t bytes = 0;
  for (const auto& found : page) bytes += found.message.data().size();
  return page.size() >= kPageRows || bytes >= kPageBytes;
}

}  // namespace

ValueStream::ValueStream(Host& host, const std::string& stream)
    : host_(host),
      asking_(Asking::by(connection_, stream + "-values", host.loop())),
      of_state_(asking_.stream + ".state"),
      of_claim_(asking_.stream + ".claim"),
      of_floor_(asking_.stream + ".floor"),
      of_rows_(asking_.stream + ".c."),
      wanted_(host.bus().wanted(CopyAnswered::kTopic)) {
  subscriptions_.push_back(host.bus().subscribe<CopyWanted>([this](const CopyWanted& wanted) {
    if (!begin(wanted.ticket)) return;
    if (!wanted.rows_from) return readState();
    if (!wanted.rows_from->empty()) return readRows();
    compaction_.owed = 0;
    seekFloor([this] {
      scan_ = std::exchange(source_, nullptr);
      readRows();
    });
  }));
  subscriptions_.push_back(host.bus().subscribe<CopyOffered>([this](const CopyOffered& offered) {
    if (begin(offered.ticket)) save(offered);
  }));
}

void ValueStream::use(std::shared_ptr<Connection> connection) {
  answer({.outcome = away()});
  source_.reset();
  recent_.reset();
  scan_.reset();
  connection_ = std::move(connection);
}

bool ValueStream::forbidden(std::string_view text) {
  const auto has = [text](const std::string& part) { return text.find(part) != std::string_view::npos; };
  if (!has('"' + asking_.stream + '.') && !(has("\"$JS.API.") && has('.' + asking_.stream + '"'))) return false;
  answer({.outcome = Error{Code::PermissionDenied, "the NATS user lacks a permission: " + std::string(text)}});
  return true;
}

bool ValueStream::begin(std::uint64_t ticket) {
  chain_.reset();
  ticket_ = ticket;
  if (!connection_) answer({.outcome = away()});
  return connection_ != nullptr;
}

void ValueStream::ask(const std::string& what, const std::string& body, Connection::Answer then) {
  asking_.ask(asking_.api(what), body, [this, ticket = ticket_, then = std::move(then)](const Message& message) {
    if (ticket == ticket_) then(message);
  });
}

void ValueStream::answer(CopyAnswered answer) {
  chain_.reset();
  // If storage was full and no node has saved since, report that error instead of a conflict. The node would treat a
  // conflict as proof that another node can save, although the other node's chain may also have run out of room.
  if (!answer.outcome && answer.outcome.error().code == Code::Conflict && no_room_) answer.outcome = *no_room_;
  answer.ticket = std::exchange(ticket_, 0);
  if (answer.ticket != 0) host_.bus().publish(std::move(answer));
}

/// Reads the copy's version (the stream's last number) before the state record. If another node saves between the two
/// requests, the version is outdated, and this node's next save fails.
void ValueStream::readState() {
  source_.reset();
  recent_.reset();
  ask("STREAM.INFO", "", [this](const Message& info) {
    const auto stream = readStream(info);
    if (!stream && stream.error().code == Code::NotFound) return makeStream(kReplicas, 0);
    if (!stream) return answer({.outcome = stream.error()});
    if (const auto fit = checkValueStream(*stream); !fit) return answer({.outcome = fit});
    if (const auto max_bytes = capacity_.update(*stream)) return resize(*stream, *max_bytes);
    created_ = stream->created;
    purgeLater(stream->first);
    ask("STREAM.MSG.GET", newestOf(of_state_), [this, last = stream->last](const Message& message) {
      const auto found = readFound(message);
      if (!found && found.error().code != Code::NotFound) return answer({.outcome = found.error()});
      if (const auto number = found ? found->number : 0; std::exchange(state_number_, number) != number)
        no_room_.reset();
      answer({.state = std::string(found ? found->message.data() : ""), .version = std::to_string(last)});
    });
  });
}

/// A limit reserves that much storage on the servers, so the stream has one only if the account requires it.
void ValueStream::makeStream(unsigned replicas, std::uint64_t max_bytes) {
  ask("STREAM.CREATE", newValueStream(asking_.stream, replicas, max_bytes), [=, this](const Message& message) {
    const auto made = readOutcome(message);
    if (made || made.error().code == Code::Conflict) return readState();
    if (made.error().code == Code::Unsupported && replicas > 1) return makeStream(1, max_bytes);
    if (made.error().code == Code::InvalidArgument && max_bytes == 0) return makeStream(replicas, capacity_.wanted());
    answer({.outcome = capacity_.creationError(made.error(), max_bytes)});
  });
}

void ValueStream::resize(const StreamState& stream, std::uint64_t max_bytes) {
  ask("STREAM.UPDATE", resized(stream, max_bytes), [this](const Message& message) {
    if (const auto outcome = readOutcome(message); !outcome) capacity_.warnNotRaised(outcome.error());
    readState();
  });
}

void ValueStream::seekFloor(std::function<void()> then) {
  ask("STREAM.MSG.GET", newestOf(of_floor_), [this, then = std::move(then)](const Message& message) {
    const auto floor = readNumber(message);
    if (!floor) return answer({.outcome = floor.error()});
    compaction_.floor = *floor;
    source_ = std::make_shared<Source>(asking_, asking_.stream + ".>", std::max<std::uint64_t>(*floor, 1));
    then();
  });
}

void ValueStream::readRows() {
  if (!scan_) return answer({.outcome = away()});
  scan_->fetch(kEnd, kPageRows, [this, ticket = ticket_] {
    if (ticket == ticket_) onFetched();
  });
}

void ValueStream::onFetched() {
  if (scan_->failed()) return answer({.outcome = unreadable()});
  CopyAnswered page{.next = scan_->has(kEnd) ? "" : std::to_string(scan_->from())};
  for (const auto& [number, message] : std::exchange(scan_->messages(), {})) {
    if (!message.subject().starts_with(of_rows_)) continue;
    page.rows.push_back({textOf(message.subject().substr(of_rows_.size())), std::string(message.data())});
    // If removals outnumber the values, some node stopped before it had compacted them.
    compaction_.owed += message.data().empty() ? kForRemoval : -kForRemoval;
  }
  if (page.next.empty()) compaction_.owed = std::max<std::int64_t>(compaction_.owed, 0);
  answer(std::move(page));
}

/// Returns the bytes to store for a row. An oversized row is stored as a removal, so that it does not block all other
/// rows. Only another program or an older node can have published an event so close to max_payload.
std::string_view ValueStream::storedOf(const CopyRow& row) const {
  if (row.bytes.size() + Chain::kHeaders <= connection_->maxPayload()) return row.bytes;
  const std::string text =
      "a value exceeds the NATS server's max_payload and cannot be saved, so nodes that start later will not have it";
  host_.log().write(Level::Error, "nats-value-too-large", text, {{"channel", row.channel}});
  host_.bus().publish(Warned{"nats-value-too-large", text, "", true});
  return {};
}

void ValueStream::save(const CopyOffered& offered) {
  std::uint64_t bytes = offered.state.size();
  for (const auto& row : offered.rows) bytes += row.bytes.size() + subjectPart(row.channel).size() + kRowExtra;
  if (const auto room = capacity_.checkRoom(bytes); !room) return answer({.outcome = room});
  const auto removals = std::ranges::count_if(offered.rows, [](const CopyRow& row) { return row.bytes.empty(); });
  const auto last = parseNumber<std::uint64_t>(offered.version).value_or(0);
  beginChain(last, [this, removals](std::uint64_t state) {
    compaction_.owed += kForRemoval * removals;
    if (compaction_.owed <= 0) return answer({});
    seekFloor([this, state] { readOldest(state); });
  });
  for (const auto& row : offered.rows) chain_->add(of_rows_ + subjectPart(row.channel), storedOf(row));
  chain_->add(of_state_, offered.state);
  ask("STREAM.MSG.GET", newestOf(of_claim_), [this, last](const Message& message) {
    const auto claimed = readNumber(message);
    if (!claimed) return answer({.outcome = claimed.error()});
    *claimed > last ? yieldToClaim(last, *claimed) : chain_->send();
  });
}

void ValueStream::yieldToClaim(std::uint64_t last, std::uint64_t claimed) {
  const auto now = host_.loop().now();
  if (blocked_.at != last) blocked_ = {last, now};
  if (now < blocked_.since + kAbandoned) return answer({.outcome = busy()});
  // The chain is abandoned, so store empty filler messages at the numbers that it has reserved. It may have failed
  // because storage is full. To detect that, send the first filler as a chain of its own, which waits for the server's
  // acknowledgement.
  const auto filler = asking_.stream + ".filler";
  beginChain(last, [=, this](std::uint64_t filled) {
    fillClaim(*connection_, filler, filled, claimed);
    answer({.outcome = busy()});
  });
  chain_->add(filler, "");
  chain_->send();
}

void ValueStream::beginChain(std::uint64_t after, std::function<void(std::uint64_t last)> stored) {
  const auto done = [this, stored = std::move(stored)](const Result<std::uint64_t>& last) {
    if (last) return stored(*last);
    if (last.error().code != Code::LimitReached) return answer({.outcome = last.error()});
    no_room_ = capacity_.saveError(last.error().text);
    answer({.outcome = *no_room_});
  };
  chain_ = std::make_unique<Chain>(*connection_, of_claim_, after, done);
}

// Compaction.

void ValueStream::readOldest(std::uint64_t state) {
  if (source_->failed()) return answer({.outcome = unreadable()});
  if (source_->has(state) || isFullPage(source_->messages())) {
    recent_ = std::make_shared<Source>(asking_, asking_.stream + ".>", state + 1);
    return readRecent(state, host_.loop().now() + kCatchUp);
  }
  source_->fetch(state, kPageRows, [this, state, ticket = ticket_] {
    if (ticket == ticket_) readOldest(state);
  });
}

/// Reads what other nodes have stored since this node's save, so that the compaction's chain can start after their
/// messages. Other nodes may save while this node reads the oldest messages, so a chain that had to start directly
/// after this node's save could fail every time.
void ValueStream::readRecent(std::uint64_t state, Clock::time_point deadline) {
  if (recent_->failed()) return answer({.outcome = unreadable()});
  if (recent_->has(kEnd)) return compactIfSameStream(state);
  if (host_.loop().now() > deadline) return answer({.outcome = busy()});
  recent_->fetch(kEnd, kPageRows, [this, state, deadline, ticket = ticket_] {
    if (ticket == ticket_) readRecent(state, deadline);
  });
}

/// Skips the compaction if the stream was recreated, because the new floor would hide values that this node has not
/// read.
void ValueStream::compactIfSameStream(std::uint64_t state) {
  ask("STREAM.INFO", "", [this, state](const Message& info) {
    const auto stream = readStream(info);
    stream && stream->created == created_ ? compact(state) : answer({.outcome = busy()});
  });
}

void ValueStream::compact(std::uint64_t state) {
  const auto& recent = recent_->messages();
  std::set<std::string_view> replaced;
  for (const auto& found : recent) replaced.insert(found.message.subject());
  const bool is_saving = !recent.empty() && recent.back().message.subject() != of_state_;
  if (is_saving || replaced.contains(of_floor_)) return answer({.outcome = busy()});

  const auto floor = std::min(source_->from(), state);
  beginChain(recent.empty() ? state : recent.back().number, [this, floor](std::uint64_t /*last*/) {
    compaction_.owed -= static_cast<std::int64_t>(kPageRows);
    compaction_.floor = floor;
    answer({});
  });
  for (const auto& [number, message] : std::exchange(source_->messages(), {})) {
    if (!message.subject().starts_with(of_rows_) || message.data().empty()) continue;
    if (replaced.contains(message.subject())) continue;
    if (message.data().size() + Chain::kHeaders > connection_->maxPayload()) {
      return answer(
          {.outcome = invalid("a saved value exceeds the NATS server's max_payload; restore the previous limit")});
    }
    chain_->repeat(message, number);
  }
  chain_->add(of_floor_, std::to_string(floor));
  chain_->send();
}

void ValueStream::purgeLater(std::uint64_t first) {
  if (compaction_.floor <= first || compaction_.purge.active()) return;
  compaction_.purge = host_.loop().after(kBeforePurge, [this, floor = compaction_.floor] { purge(floor); });
}

/// A failed purge needs no retry, because the next one covers the same messages.
void ValueStream::purge(std::uint64_t floor) {
  compaction_.purge.cancel();
  if (!compaction_.may_purge) return;
  // Check the floor again, because the stream may have been recreated in the meantime.
  asking_.ask(asking_.api("STREAM.MSG.GET"), newestOf(of_floor_), [this, floor](const Message& message) {
    const auto stored = readNumber(message);
    if (!stored || *stored < floor) return;
    asking_.ask(asking_.api("STREAM.PURGE"), purgeBefore(floor), [this](const Message& outcome) {
      if (readOutcome(outcome)) purges_.add();
    });
  });
}

}  // namespace sse::nats
