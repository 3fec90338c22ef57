#include "stream/session.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <sys/epoll.h>

#include "channel/client_id.h"
#include "resume/joined_channels.h"
#include "resume/planner.h"
#include "stream/gap.h"
#include "stream/readers.h"
#include "stream/streamer.h"
#include "stream/value_reader.h"

namespace sse::stream {
namespace {

/// Reads and forgets what the subscriber sends, and counts the bytes. Returns why the stream must end, if it must.
std::optional<CloseReason> discardInput(net::Connected& socket, std::uint16_t& count) {
  std::array<char, 4096> ignored{};
  while (true) {
    const ssize_t got = socket.receive(ignored);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) return CloseReason::Client;
    if (got > 0) count += static_cast<std::uint16_t>(got);
    if (count > Session::kMostIgnored) return CloseReason::Input;
    if (got < static_cast<ssize_t>(ignored.size())) return std::nullopt;
  }
}

}  // namespace

void Replay::tell(std::string lines) {
  gaps.insert(std::ranges::upper_bound(gaps, std::uint64_t{0}, {}, &Gap::position), {0, std::move(lines)});
}

void tellLosses(Replay& replay, const channel::Journal& journal, const channel::Query& query,
                std::string_view last_id) {
  for (const auto& gap : resume::lossesAfter(query.after, resume::JoinedChannels(journal, query.logs), replay)) {
    const auto& channel = query.logs[gap.channel]->name();
    replay.tell(gapLines(channel, last_id, gap.reason, gap.kept));
  }
}

const net::Keeper kEntryKeeper{
    [](const void* entry) { channel::EntryRef(static_cast<channel::Entry*>(const_cast<void*>(entry))).release(); },
    [](const void* entry) { channel::EntryRef::adopt(static_cast<channel::Entry*>(const_cast<void*>(entry))); }};

Session::Session(Streamer& owner, Parts parts)
    : socket_(std::move(parts.socket)),
      cursor_(parts.cursor),
      skips_duplicates_(!parts.replay.had.empty() && !parts.options.identities),
      old_id_(parts.resumed),
      kind_(parts.kind),
      framing_(parts.framing),
      resumed_(parts.resumed),
      tapped_(parts.options.tap != nullptr || parts.options.hasOwnFrames()),
      gzipped_(parts.gzip),
      ahead_(parts.replay.ahead),
      told_at_(static_cast<std::uint16_t>(parts.now_s)),
      outlet_(parts.outlet),
      owner_(owner),
      slot_(parts.slot),
      generation_(parts.generation),
      opened_at_(parts.now_s),
      places_(parts.channels > 1 ? std::make_unique<Place[]>(parts.channels - 1) : nullptr) {
  static_cast<Replay&>(extras()) = std::move(parts.replay);
  static_cast<StreamOptions&>(extras()) = std::move(parts.options);
  client_hash_ = channel::hashOfClient(client());
}

void Session::onReady(std::uint32_t ready) {
  if (closed()) return;
  if ((ready & (EPOLLERR | EPOLLHUP | EPOLLRDHUP)) != 0) return owner_.close(*this, CloseReason::Client);
  if ((ready & EPOLLIN) != 0) {
    // A subscriber has nothing more to say; what it says is thrown away.
    if (const auto reason = discardInput(socket_, ignored_)) return owner_.close(*this, *reason);
  }
  if ((ready & EPOLLOUT) != 0) socket_.flush();
  if ((ready & EPOLLOUT) != 0 && blocked()) {
    progress_ = Progress::Behind;
    owner_.pumpSoon(*this);
  }
}

void Session::onStalled() {
  if (closed()) return;
  owner_.metrics_.stalled_closed.add();
  owner_.close(*this, CloseReason::Stalled);
}

std::string Session::client() const {
  if (hasOwnClient(*this)) return extra_->client;
  return owner_.generatedClient(slot_, generation_);
}

std::vector<channel::Log*> Session::logs(std::vector<channel::Log*> spare) const {
  spare.clear();
  if (readers_ == nullptr) return spare;
  spare.push_back(readers_->log());
  for (const auto& place : std::span(places_.get(), extra_places_)) spare.push_back(place.readers->log());
  return spare;
}

void Session::join(Readers& readers) {
  const std::uint32_t place = readers.add(this);
  if (readers_ == nullptr) {
    readers_ = &readers;
    place_ = place;
    return;
  }
  places_[extra_places_++] = {&readers, place};
}

void Session::moved(Readers* readers, std::uint32_t place) {
  if (readers == readers_) {
    place_ = place;
    return;
  }
  for (auto& other : std::span(places_.get(), extra_places_)) {
    if (other.readers == readers) other.place = place;
  }
}

void Session::leave(const std::function<void(Readers*, std::uint32_t)>& each) {
  each(readers_, place_);
  for (const auto& place : std::span(places_.get(), extra_places_)) each(place.readers, place.place);
}

void Session::reach(std::uint64_t position, bool more) {
  moveTo(position);
  progress_ = more ? Progress::Behind : Progress::Live;
  if (!more) pace_ = Pace::Even;
}

bool Session::fallBehind() {
  if (live()) progress_ = Progress::Behind;
  if (queued_ || progress_ != Progress::Behind) return false;
  queued_ = true;
  return true;
}

/// An EventSource may keep only ids that came with data. Before the newest of them is too old to resume from, it gets
/// its position as an event.
bool Session::renewPosition(std::uint32_t now_s, std::uint32_t grew_at, std::int64_t most) {
  const auto age = static_cast<std::uint16_t>(now_s - told_at_);
  // A position ages only once something follows it.
  const bool outlived = now_s - grew_at <= age;
  const bool only_resumed = old_id_ && told_at_ == static_cast<std::uint16_t>(opened_at_);
  const bool old = only_resumed || (outlived && age >= most);
  if (old || !outlived) told_at_ = static_cast<std::uint16_t>(now_s);
  if (old) old_id_ = false;
  return old;
}

void Session::sayGoodbye(std::string bytes, bool breaks_off) {
  if (outlet_ != nullptr) {
    const net::Piece piece{bytes};
    if (outlet_->send({&piece, 1}, kEntryKeeper) == bytes.size() && !breaks_off) outlet_->finish();
    return;
  }
  if (framing_ == Framing::Chunked && !breaks_off) bytes += "0\r\n\r\n";
  // If any input was discarded, the start of the next request is unknown.
  if (extra_ && extra_->keep_alive && !breaks_off && ignored_ == 0) {
    return owner_.returnSocket(std::move(socket_), std::move(bytes));
  }
  [[maybe_unused]] const auto sent = socket_.send(bytes);
  socket_.sayGoodbye();
}

void Session::close() {
  progress_ = Progress::Closed;
  if (!extra_ || !extra_->stall) return;
  // The session lives until the end of the turn, in which other streams may use its part of the budget.
  extra_->stall.reset();
  extra_->partial.reset();
  std::string().swap(extra_->pending);
}

SessionExtra& Session::extras() {
  if (!extra_) extra_ = std::make_unique<SessionExtra>();
  return *extra_;
}

bool Session::skipsDuplicates(std::uint32_t now_s) {
  constexpr std::uint32_t kLongEnough = 5;
  skips_duplicates_ = skips_duplicates_ && now_s - opened_at_ < kLongEnough;
  return skips_duplicates_;
}

void Session::slim() {
  if (!extra_ || blocked()) return;
  const auto& extra = *extra_;
  const bool needed = skips_duplicates_ || tapped_ || extra.growing || !extra.client.empty() ||
                      !extra.identity.empty() || extra.credential != 0 || extra.rights != nullptr ||
                      !extra.present.empty() || extra.partial || !extra.pending.empty() || !extra.gaps.empty() ||
                      extra.awaits_older || cursor_ < extra.opened_at_head ||
                      std::ranges::any_of(extra.told, [this](std::uint64_t told) { return told > cursor_; });
  if (!needed) extra_.reset();
}

bool isHalfWritten(const Session& session) {
  const ValueReader* values = valuesOf(session);
  return partialOf(session).entry != nullptr || (values != nullptr && values->isInBatch());
}

}  // namespace sse::stream
