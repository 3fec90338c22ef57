// GET and HEAD: reads a stream with an immediate response, with long polling, or as server-sent events.
#include <algorithm>
#include <bit>
#include <chrono>
#include <cstring>
#include <memory>
#include <random>
#include <span>
#include <utility>

#include "protocol/durable/stream.h"
#include "sse/base64.h"
#include "sse/form.h"

namespace sse::durable {
namespace {

/// The maximum duration of an SSE response. Readers then reconnect, which lets caches collapse their requests.
constexpr Duration kLongestEvents{60'000};
constexpr std::size_t kMaxHeld = 1 << 20;

enum class Live : std::uint8_t { No, LongPoll, Events };

/// The parameters of a GET.
struct ReadParams {
  std::string channel;
  Limits limits;
  std::optional<Offset> offset = Offset();  ///< nullopt for `offset=now`
  Live live = Live::No;
  std::uint64_t cursor = 0;
  std::string etags;  ///< If-None-Match
};
using SharedParams = std::shared_ptr<const ReadParams>;

/// The state of a read in progress.
struct Reader {
  SharedParams params;
  Stream stream;
  std::uint64_t first = 0;      ///< the number of the Edit that created the stream
  std::uint64_t after = 0;      ///< the client has received all events up to this number
  bool ended = false;           ///< the stream was closed already when the read began
  std::string held = {};        ///< with live=sse, buffered text after `after` that ends inside a UTF-8 character
  std::uint64_t held_upto = 0;  ///< the number of the last event in `held`

  [[nodiscard]] bool isAtEnd(const Found& found) const { return found.ended || (ended && found.current); }
};

Result<void> readQuery(std::string_view query, ReadParams& params) {
  std::vector<std::string> offsets;
  std::string live;
  forEachParam(query, [&](std::string_view name, std::string_view value) {
    if (name == "offset") offsets.push_back(formDecode(value));
    if (name == "live") live = value;
    if (name == "cursor") params.cursor = numberIn(value).value_or(0);
  });
  params.live = live == "long-poll" ? Live::LongPoll : live == "sse" ? Live::Events : Live::No;
  if (params.live == Live::No && !live.empty() && live != "false") return invalid("live: expected long-poll or sse");
  if (offsets.empty() && params.live == Live::No) return {};
  if (offsets.size() != 1) return invalid("offset: expected exactly one offset parameter");
  if (offsets[0] != "-1") params.offset = Offset::parse(offsets[0]);
  if (!params.offset && offsets[0] != "now") return invalid("offset: expected -1, now, or a Stream-Next-Offset");
  return {};
}

/// Returns the next Stream-Cursor, which clients put into their next URL. It is the number of 20 s intervals since 9
/// October 2024, but always more than the client's cursor, so that a cache cannot serve the client an earlier response.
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

/// Appends `text` as SSE data lines. A leading space is doubled, because clients strip one space after the colon.
void addData(std::string& out, std::string_view text) {
  constexpr std::string_view kField = "data:";
  constexpr std::size_t kOfControl = 256;
  const auto is_break = [](char letter) { return letter == '\r' || letter == '\n'; };
  // Resize only once, since one append may have millions of lines.
  const auto lines = 1 + static_cast<std::size_t>(std::ranges::count_if(text, is_break));
  const auto before = std::ssize(out);
  out.resize(out.size() + text.size() + lines * (kField.size() + 1) + kOfControl);
  auto next = std::ranges::copy(kField, out.begin() + before).out;
  char last = '\n';
  for (const char letter : text) {
    if (letter == ' ' && is_break(last)) *next++ = ' ';
    if (!is_break(letter)) {
      *next++ = letter;
    } else if (letter == '\r' || last != '\r') {
      *next++ = '\n';
      std::memcpy(&*next, kField.data(), kField.size());
      next += std::ssize(kField);
    }
    last = letter;
  }
  out.erase(next, out.end());
  out += "\n\n";
}

/// Returns true if `text` ends with an incomplete UTF-8 sequence.
bool endsInCharacter(std::string_view text) {
  for (std::size_t size = 1; size <= std::min<std::size_t>(text.size(), 3); ++size) {
    const auto ones = static_cast<std::size_t>(std::countl_one(static_cast<unsigned char>(text[text.size() - size])));
    if (ones != 1) return ones > size && ones <= 4;
  }
  return false;
}

/// Limits the wait to about half the stream's TTL, so that the reader's next request renews the TTL in time.
Duration waitOf(const Stream& stream, Duration longest) {
  return stream.ttl_s ? std::min(longest, Duration(*stream.ttl_s * 500 + 500)) : longest;
}

/// Formats the appends as server-sent events, each followed by a control event with the client's next offset.
std::string eventsOf(Reader& reader, const Found& found) {
  std::string out;
  const auto control = [&](bool last) {
    const bool closed = last && reader.isAtEnd(found);
    out += "event: control\ndata:{\"streamNextOffset\":\"" + reader.stream.era.at(reader.after).text() + "\"";
    out += closed ? R"(,"streamClosed":true)" : R"(,"streamCursor":")" + cursorAfter(reader.params->cursor) + "\"";
    out += last && found.current ? ",\"upToDate\":true}\n\n" : "}\n\n";
  };
  bool control_sent = false;  // a control event has followed the last event found
  for (const auto& event : found.events) {
    const bool last = &event == &found.events.back();
    reader.held += bodyOf(reader.stream, {&event, 1});
    const bool text = isText(reader.stream);
    if (text && endsInCharacter(reader.held) && reader.held.size() < kMaxHeld) {
      reader.held_upto = event.number;
      continue;
    }
    addData(out.append("event: data\n"), text ? reader.held : base64::encode(reader.held));
    reader.held.clear();
    reader.after = event.number;
    control(last);
    control_sent = last;
  }
  if (reader.isAtEnd(found) && !reader.held.empty()) {
    addData(out.append("event: data\n"), std::exchange(reader.held, {}));
    reader.after = reader.held_upto;
  }
  if (!control_sent && found.current) control(true);
  return out;
}

/// Returns the ranges that remain to be read after the events in `found`.
std::vector<Reading::Stretch> behind(const Found& found, std::vector<Reading::Stretch> rest) {
  const auto newest = found.events.empty() ? 0 : found.events.back().number;
  for (auto& stretch : rest) stretch.after = std::max(stretch.after, newest);
  const auto read_out =
      std::ranges::find_if(rest.begin(), rest.end() - 1, [](const auto& each) { return each.after < each.last; });
  rest.erase(rest.begin(), read_out);
  return rest;
}

Next answerEvents(Reader reader, const Found& found, std::vector<Reading::Stretch> stretches) {
  auto head = reply(200, {{"Cache-Control", "private, no-cache"}});
  head.type = "text/event-stream";
  if (!isText(reader.stream)) head.headers.emplace_back("Stream-SSE-Data-Encoding", "base64");
  head.body = eventsOf(reader, found);
  if (reader.isAtEnd(found)) {
    head.headers.emplace_back("Stream-Closed", "true");
    return head;
  }
  auto rest = behind(found, std::move(stretches));
  const auto life = waitOf(reader.stream, kLongestEvents);
  auto more = [reader = std::make_shared<Reader>(std::move(reader)),
               control_sent = found.current](const Found& news) mutable {
    const bool again = std::exchange(control_sent, news.current) && news.events.empty() && !news.ended;
    return again ? std::string() : eventsOf(*reader, news);
  };
  return Reading{std::move(rest), life, {}, std::move(head), std::move(more)};
}

/// Returns the status and headers for a response that ends with the event `last`.
Reply headOf(const Reader& reader, std::uint64_t last, bool current, bool closed) {
  const auto& params = *reader.params;
  auto answer = reply(200, endHeaders(last, reader.stream.era, closed));
  auto& headers = answer.headers;
  if (current) headers.emplace_back("Stream-Up-To-Date", "true");
  if (params.live == Live::LongPoll) headers.emplace_back("Stream-Cursor", cursorAfter(params.cursor));
  if (params.live == Live::LongPoll && last == reader.after) answer.status = 204;
  if (params.offset && answer.status == 200) {
    const auto* part = current ? "" : ":part";
    const auto etag = "\"" + reader.stream.era.at(reader.first).text() + ":" + std::to_string(reader.after) + ":" +
                      std::to_string(last) + (closed ? ":closed" : part) + "\"";
    headers.emplace_back("ETag", etag);
    if (params.etags.find(etag) != std::string::npos) answer.status = 304;
  }
  if (answer.status == 200) answer.type = reader.stream.type;
  return answer;
}

Reply answerOnce(const Reader& reader, const Found& found) {
  const auto last = found.events.empty() ? reader.after : found.events.back().number;
  auto answer = headOf(reader, last, found.current, reader.isAtEnd(found));
  const bool kept = reader.params->offset && answer.status != 204;
  answer.headers.emplace_back("Cache-Control", kept ? "private, no-cache" : "no-store");
  if (answer.status == 200) answer.body = bodyOf(reader.stream, found.events);
  return answer;
}

/// Streams all events that existed when the read began, up to `last`, as one response. Clients that do not follow a
/// stream send only one request, even if the response indicates that more data is available.
Next answerWhole(const Reader& reader, const Found& found, std::vector<Reading::Stretch> stretches,
                 std::uint64_t last) {
  auto head = headOf(reader, last, true, reader.ended);
  if (head.status != 200) return head;
  const bool json = reader.stream.isJson();
  head.body = bodyOf(reader.stream, found.events);
  if (json) head.body.pop_back();
  const auto more = [stream = reader.stream, json](const Found& news) {
    if (news.events.empty()) return std::string();
    auto body = bodyOf(stream, news.events);
    if (json) body.front() = ',';
    if (json && !news.current) body.pop_back();
    return body;
  };
  const auto first_part = [answer = answerOnce(reader, found)](const Found& /*nothing*/) -> Next { return answer; };
  return Reading{behind(found, std::move(stretches)), {}, first_part, std::move(head), more, true};
}

Next readFrom(const SharedParams& params, const Stream& stream, const Tail& tail) {
  const auto last = stream.last(tail);
  const auto offset = params->offset.value_or(stream.era.at(last));
  const Reader reader{params, stream, tail.first, offset.number, tail.ended};
  const bool known = stream.knows(offset, tail);
  const auto stretches = known ? stream.stretches(params->channel, tail, offset.number) : std::nullopt;
  auto gone = refusal(410, "offset: the events after this offset are no longer retained");
  if (!stretches) return gone;
  if (offset.number > last) return refusal(400, "offset: beyond the end of the stream");
  const auto then = [reader, stretches, last, gone](const Found& found) -> Next {
    if (found.events.empty() && found.lost) return gone;
    if (found.events.empty() && found.gone) return absent(404);
    if (reader.params->live == Live::Events) return answerEvents(reader, found, *stretches);
    const bool is_part = !found.events.empty() && found.events.back().number < last && !found.lost && !found.gone;
    return is_part && reader.params->live == Live::No ? answerWhole(reader, found, *stretches, last)
                                                      : answerOnce(reader, found);
  };
  const bool waits = params->live == Live::LongPoll && !tail.ended;
  if (offset.number == last && !waits) return then({.current = true});
  return Reading{*stretches, waits ? waitOf(stream, params->limits.long_poll) : Duration(), then};
}

/// `noted` is true if this read has already tried to renew the stream's TTL, whether or not that succeeded.
Change readAs(const SharedParams& params, std::vector<Action> rights, bool noted) {
  return {params->channel, std::move(rights), [params, noted](const Tail& tail) -> Next {
            const auto stream = Stream::of(tail);
            if (!stream || !stream->lives()) return whenDead(params->channel, tail, absent);
            if (noted || !stream->needsUse()) return readFrom(params, *stream, tail);
            auto edit = stream->edit(params->limits.keeps(tail));
            edit.then = [params](const auto& /*number*/) -> Next { return readAs(params, {}, true); };
            return edit;
          }};
}

}  // namespace

Next read(const ProtocolRequest& request, const std::string& channel, const Limits& limits) {
  ReadParams params{.channel = channel, .limits = limits, .etags = std::string(request.header("If-None-Match"))};
  if (const auto good = readQuery(request.query, params); !good) return refusal(good.error());
  return readAs(std::make_shared<const ReadParams>(std::move(params)), {Action::Subscribe}, false);
}

Next describe(const std::string& channel) {
  return Change{channel, {Action::Subscribe}, [channel](const Tail& tail) -> Next {
                  const auto stream = Stream::of(tail);
                  if (!stream || !stream->lives()) return whenDead(channel, tail, absent);
                  auto answer = reply(200, endHeaders(stream->last(tail), stream->era, tail.ended));
                  answer.type = stream->type;
                  answer.headers.emplace_back("Cache-Control", "no-store");
                  if (stream->ttl_s) answer.headers.emplace_back("Stream-TTL", std::to_string(*stream->ttl_s));
                  if (!stream->expires.empty()) answer.headers.emplace_back("Stream-Expires-At", stream->expires);
                  return answer;
                }};
}

}  // namespace sse::durable
