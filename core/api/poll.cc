#include "api/poll.h"

#include <utility>

#include "api/json_text.h"
#include "api/page_maker.h"
#include "base/joined.h"
#include "channel/frame.h"
#include "stream/gap.h"

namespace sse::api {
namespace {

/// The value of the line of `block` that begins with `name`; none: it has no such line.
std::optional<std::string_view> lineOf(std::string_view block, std::string_view name) {
  for (std::size_t at = 0; at < block.size(); at = std::min(block.find('\n', at), block.size()) + 1) {
    const auto rest = block.substr(at);
    if (rest.starts_with(name)) return rest.substr(name.size(), rest.find('\n') - name.size());
  }
  return std::nullopt;
}

class EventsPoll final : public Poll {
 public:
  EventsPoll(const Parts& parts, Duration wait, std::vector<std::string> ignored)
      : Poll(parts, wait), ignored_(std::move(ignored)) {}

 private:
  std::optional<std::string> render(std::span<const channel::EntryRef> entries, bool /*current*/) override {
    if (!entries.empty()) newest_ = entries.back();
    return std::nullopt;
  }

  void take(std::string_view bytes) override {
    for (std::size_t end = 0; (end = bytes.find("\n\n")) != std::string_view::npos; bytes.remove_prefix(end + 2)) {
      const auto block = bytes.substr(0, end + 1);
      const auto id = lineOf(block, "id: ");
      if (id) last_id_ = *id;
      if (lineOf(block, "data: ")) add(block, id);
    }
  }

  void add(std::string_view block, const std::optional<std::string_view>& id) {
    const auto name = lineOf(block, "event: ").value_or("message");
    if (name == "token-expiring") return;
    const auto reason = lineOf(block, ": ended ");
    if (!events_.empty()) events_ += ',';
    events_ += R"({"data":)" + jsonString(channel::dataOf(block));
    if (reason) events_ += R"(,"ended":)" + jsonString(*reason);
    events_ += R"(,"event":)" + jsonString(name);
    if (id) events_ += R"(,"id":)" + jsonString(*id);
    events_ += '}';
    at_end_ = reason.has_value();
    bytes_ += block.size();
  }

  /// A position is newer than the id of an event. But only the id of an End gets 204 on every node at once, and the id
  /// of a piece says exactly where its client stands in the run. A client that is ahead of this node keeps its id.
  bool isOver(std::uint64_t cursor, bool current) override {
    const bool at_piece = newest_ && newest_->step() == channel::Step::Piece && stream::shownId(*newest_) == last_id_;
    const bool knows_more = isAhead() && events_.empty();
    if (current && !at_end_ && !at_piece && !knows_more) last_id_ = streamer().positionText(cursor);
    return hasEnough(bytes_, current);
  }

  void answer(const Request& request) override {
    auto text = R"({"events":[)" + events_ + "],";
    if (!ignored_.empty()) text += R"("ignored":[")" + base::joined(ignored_, R"(",")") + R"("],)";
    text += R"("last_event_id":)" + jsonString(last_id_) + '}';
    request.connection.respond(200, "application/json", text, kPrivateLines);
  }

  const std::vector<std::string> ignored_;
  std::string events_;  ///< JSON objects, with commas between them
  std::string last_id_;
  channel::EntryRef newest_;  ///< that the stream has read
  std::size_t bytes_ = 0;
  bool at_end_ = false;
};

}  // namespace

std::size_t Poll::send(std::span<const net::Piece> pieces, const net::Keeper& /*keeper*/) {
  std::size_t size = 0;
  for (const auto& piece : pieces) {
    take(piece.bytes);
    size += piece.bytes.size();
  }
  return size;
}

void Poll::endWithClient(const Request& request, const stream::Session& session) const {
  if (wait_ == Duration()) return;
  const auto end = [&streamer = parts_.streamer, slot = session.slot(), generation = session.generation()] {
    streamer.closeAt(slot, generation, 0);
  };
  parts_.waiting.whenHungUp(request, [&loop = parts_.loop, end] { loop.post(end); });
}

/// The streamer is in the middle of its work, and the answer may open another stream.
void Poll::leave() {
  parts_.loop.post([self = shared_from_this()] {
    self->parts_.waiting.goOn(self->ticket_, [&self](const Request& request) { self->answer(request); });
  });
}

std::shared_ptr<Poll> eventsPoll(const Poll::Parts& parts, Duration wait, std::vector<std::string> ignored) {
  return std::make_shared<EventsPoll>(parts, wait, std::move(ignored));
}

}  // namespace sse::api
