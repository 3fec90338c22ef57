// GET and HEAD: reads a stream at once, by long polling, or as server-sent events.
#include <algorithm>
#include <chrono>
#include <memory>
#include <random>
#include <span>
#include <utility>

#include "protocol/durable/stream.h"
#include "sse/base64.h"
#include "sse/form.h"

namespace sse::durable {
namespace {

/// The protocol lets caches join the readers of a live stream, who come back after this time.
constexpr Duration kLongestEvents{60'000};

enum class Live : std::uint8_t { No, LongPoll, Events };

/// A GET.
struct Wish {
  std::string channel;
  Limits limits;
  std::optional<Offset> offset = Offset();  ///< none: `now`
  Live live = Live::No;
  std::uint64_t cursor = 0;
  std::string etags;  ///< If-None-Match
};
using SharedWish = std::shared_ptr<const Wish>;

/// A read on its way.
struct Reader {
  SharedWish wish;
  Stream stream;
  Tag log;
  std::uint64_t first = 0;  ///< as Tail::first
  std::uint64_t after = 0;  ///< the client has all up to this number
  bool ended = false;       ///< the stream was closed already when the read began
};

Result<void> readQuery(std::string_view query, Wish& wish) {
  std::vector<std::string> offsets;
  std::string live;
  forEachParam(query, [&](std::string_view name, std::string_view value) {
    if (name == "offset") offsets.push_back(formDecode(value));
    if (name == "live") live = value;
    if (name == "cursor") wish.cursor = numberIn(value).value_or(0);
  });
  wish.live = live == "long-poll" ? Live::LongPoll : live == "sse" ? Live::Events : Live::No;
  if (wish.live == Live::No && !live.empty() && live != "false") return invalid("live: expected long-poll or sse");
  if (offsets.empty() && wish.live == Live::No) return {};
  if (offsets.size() != 1) return invalid("offset: expected one");
  if (offsets[0] != "-1") wish.offset = Offset::parse(offsets[0]);
  if (!wish.offset && offsets[0] != "now") return invalid("offset: expected -1, now, or a Stream-Next-Offset");
  return {};
}

/// Steps of 20 s since 9 October 2024, and more than the client's: so no cache answers it with what it had before.
std::string cursorAfter(std::uint64_t known) {
  constexpr std::int64_t kFirstSecond = 1'728'432'000;
  const auto now =
      std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch());
  const auto step = static_cast<std::uint64_t>(std::max<std::int64_t>(now.count() - kFirstSecond, 0) / 20);
  thread_local std::minstd_rand random(std::random_device{}());
  return std::to_string(known < step ? step : known + 1 + random() % 180);
}

std::string bodyOf(const Stream& stream, std::span<const Found::Event> events) {
  const bool json = stream.isJson();
  std::string body;
  for (const auto& [number, data] : events) {
    if (json && !body.empty()) body += ',';
    body += json ? messagesOf(data) : data;
  }
  return json ? "[" + body + "]" : body;
}

bool isText(const Stream& stream) { return stream.isJson() || sameWithoutCase(stream.type.substr(0, 5), "text/"); }

/// A client takes one blank behind the colon away.
void addData(std::string& out, std::string_view text) {
  for (std::size_t end = 0; end != std::string_view::npos;) {
    end = text.find_first_of("\r\n");
    out.append(text.starts_with(' ') ? "data: " : "data:").append(text.substr(0, end)).append("\n");
    if (end != std::string_view::npos) text.remove_prefix(end + (text.substr(end).starts_with("\r\n") ? 2 : 1));
  }
  out += '\n';
}

/// What was found, as server-sent events: each append, and behind it where the client stands.
std::string eventsOf(Reader& reader, const Found& found) {
  std::string out;
  const auto control = [&](bool last) {
    const bool closed = last && (found.ended || (reader.ended && found.current));
    out += "event: control\ndata:{\"streamNextOffset\":\"" + Offset::of(reader.after, reader.log).text() + "\"";
    out += closed ? R"(,"streamClosed":true)" : R"(,"streamCursor":")" + cursorAfter(reader.wish->cursor) + "\"";
    out += last && found.current ? ",\"upToDate\":true}\n\n" : "}\n\n";
  };
  for (const auto& event : found.events) {
    const auto body = bodyOf(reader.stream, {&event, 1});
    addData(out.append("event: data\n"), isText(reader.stream) ? body : base64::encode(body));
    reader.after = event.number;
    control(&event == &found.events.back());
  }
  if (found.events.empty() && found.current) control(true);
  return out;
}

/// `rest`: where the events behind those that were found are.
Next answerEvents(Reader reader, const Found& found, std::vector<Reading::Stretch> rest) {
  auto head = reply(200, {{"Cache-Control", "no-cache"}});
  head.type = "text/event-stream";
  if (!isText(reader.stream)) head.headers.emplace_back("Stream-SSE-Data-Encoding", "base64");
  head.body = eventsOf(reader, found);
  if (found.ended || (reader.ended && found.current)) return head;
  for (auto& stretch : rest) stretch.after = std::max(stretch.after, reader.after);
  const auto read_out =
      std::ranges::find_if(rest.begin(), rest.end() - 1, [](const auto& each) { return each.after < each.last; });
  rest.erase(rest.begin(), read_out);
  // Each new request counts as a use of a stream with a TTL.
  const auto life = std::min(kLongestEvents, Duration(reader.stream.ttl_s.value_or(3600) * 500 + 500));
  auto more = [reader = std::make_shared<Reader>(std::move(reader)), told = found.current](const Found& news) mutable {
    const bool again = std::exchange(told, news.current) && news.events.empty() && !news.ended;
    return again ? std::string() : eventsOf(*reader, news);
  };
  return Reading{std::move(rest), life, {}, std::move(head), std::move(more)};
}

Reply answerOnce(const Reader& reader, const Found& found) {
  const auto& wish = *reader.wish;
  const auto last = found.events.empty() ? reader.after : found.events.back().number;
  const bool closed = found.ended || (reader.ended && found.current);
  auto answer = reply(200, endHeaders(last, reader.log, closed));
  auto& headers = answer.headers;
  if (found.current) headers.emplace_back("Stream-Up-To-Date", "true");
  if (wish.live == Live::LongPoll) headers.emplace_back("Stream-Cursor", cursorAfter(wish.cursor));
  const bool nothing = wish.live == Live::LongPoll && found.events.empty();
  headers.emplace_back("Cache-Control", !wish.offset || nothing ? "no-store" : "private, no-cache");
  if (nothing) return answer.status = 204, answer;
  if (wish.offset) {
    const auto etag = "\"" + Offset::of(reader.first, reader.log).text() + ":" + std::to_string(reader.after) + ":" +
                      std::to_string(last) +
                      (closed          ? ":closed\""
                       : found.current ? "\""
                                       : ":part\"");
    headers.emplace_back("ETag", etag);
    if (wish.etags.find(etag) != std::string::npos) return answer.status = 304, answer;
  }
  answer.type = reader.stream.type;
  answer.body = bodyOf(reader.stream, found.events);
  return answer;
}

Next readFrom(const SharedWish& wish, const Stream& stream, const Tail& tail) {
  const auto last = stream.last(tail);
  const auto offset = wish->offset.value_or(Offset::of(last, tail.log));
  const Reader reader{wish, stream, tail.log, tail.first, offset.number, tail.ended};
  const auto stretches = offset.isOf(tail.log) ? stream.stretches(wish->channel, tail, offset.number) : std::nullopt;
  auto gone = refusal(410, "offset: the events behind it are not kept any more");
  if (!stretches) return gone;
  if (offset.number > last) return refusal(400, "offset: it is beyond the stream's end");
  const auto then = [reader, stretches, gone](const Found& found) -> Next {
    if (found.events.empty() && found.lost) return gone;
    if (found.events.empty() && found.gone) return absent(404);
    return reader.wish->live == Live::Events ? answerEvents(reader, found, *stretches) : answerOnce(reader, found);
  };
  const bool waits = wish->live == Live::LongPoll && !tail.ended;
  if (offset.number == last && !waits) return then({.current = true});
  return Reading{*stretches, waits ? wish->limits.long_poll : Duration(), then};
}

/// `noted`: the read counts as a use already, or could not be noted.
Change readAs(const SharedWish& wish, std::vector<Action> rights, bool noted) {
  return {wish->channel, std::move(rights), [wish, noted](const Tail& tail) -> Next {
            const auto stream = Stream::of(tail);
            if (!stream || !stream->lives()) return whenDead(wish->channel, tail, absent);
            if (noted || !stream->needsUse()) return readFrom(wish, *stream, tail);
            auto edit = stream->edit(wish->limits.keeps(tail));
            edit.then = [wish](const auto& /*number*/) -> Next { return readAs(wish, {}, true); };
            return edit;
          }};
}

}  // namespace

Next read(const ProtocolRequest& request, const std::string& channel, const Limits& limits) {
  Wish wish{.channel = channel, .limits = limits, .etags = std::string(request.header("If-None-Match"))};
  if (const auto good = readQuery(request.query, wish); !good) return refusal(good.error());
  return readAs(std::make_shared<const Wish>(std::move(wish)), {Action::Subscribe}, false);
}

Next describe(const std::string& channel) {
  return Change{channel, {Action::Subscribe}, [channel](const Tail& tail) -> Next {
                  const auto stream = Stream::of(tail);
                  if (!stream || !stream->lives()) return whenDead(channel, tail, absent);
                  auto answer = reply(200, endHeaders(stream->last(tail), tail.log, tail.ended));
                  answer.type = stream->type;
                  answer.headers.emplace_back("Cache-Control", "no-store");
                  if (stream->ttl_s) answer.headers.emplace_back("Stream-TTL", std::to_string(*stream->ttl_s));
                  if (!stream->expires.empty()) answer.headers.emplace_back("Stream-Expires-At", stream->expires);
                  return answer;
                }};
}

}  // namespace sse::durable
