// PUT and DELETE: creates and deletes streams and forks. A *fork* is a stream that inherits the events of a *source*
// stream up to an offset.
#include <chrono>
#include <memory>
#include <tuple>
#include <utility>

#include "protocol/durable/stream.h"
#include "sse/unix_time.h"

namespace sse::durable {
namespace {

constexpr std::size_t kLongestType = 256;
constexpr std::size_t kMaxSources = 32;
constexpr std::size_t kToNanoseconds = 29;  ///< length of a timestamp such as 2030-01-31T12:00:00.123456789

/// The parameters of a PUT. A fork inherits unspecified settings from its source.
struct Creation {
  std::string channel;
  std::string location;
  Limits limits;
  Stream stream;
  std::optional<Offset> offset;  ///< Stream-Fork-Offset
  std::string body;
  bool closes = false;
  std::vector<Reading::Stretch> inherited;
  std::string prefix;              ///< the part of the source's next event that the fork inherits
  std::uint64_t source_first = 0;  ///< the number of the Edit that created the source
  JsonCheck json = {};
};
using SharedCreation = std::shared_ptr<const Creation>;

Result<void> readTimes(const ProtocolRequest& request, Stream& stream) {
  stream.expires = request.header("Stream-Expires-At");
  if (has(request, "Stream-Expires-At") && !timeFrom(stream.expires)) {
    return invalid("Stream-Expires-At: expected a time such as 2030-01-31T12:00:00Z");
  }
  // Drop digits beyond nanoseconds, which have no effect but would be stored with each append.
  if (const auto zone = stream.expires.find_first_of("Z+-", kToNanoseconds); zone != std::string::npos) {
    const bool has_fraction = stream.expires.find('.') < kToNanoseconds;
    if (has_fraction) stream.expires.erase(kToNanoseconds, zone - kToNanoseconds);
  }
  if (!has(request, "Stream-TTL")) return {};
  const auto seconds = numberIn(request.header("Stream-TTL"));
  if (!seconds) return invalid("Stream-TTL: expected a whole number of seconds");
  if (!stream.expires.empty()) return invalid("Stream-TTL: cannot be combined with Stream-Expires-At");
  stream.ttl_s = static_cast<std::int64_t>(*seconds);
  return {};
}

Result<void> readFork(const ProtocolRequest& request, Creation& creation) {
  const bool cut = has(request, "Stream-Fork-Sub-Offset");
  if (!has(request, "Stream-Forked-From")) {
    if (!cut && !has(request, "Stream-Fork-Offset")) return {};
    return invalid("Stream-Forked-From: required when a fork offset is specified");
  }
  const auto source = channelOf(request.header("Stream-Forked-From"));
  if (!source) return invalid("Stream-Forked-From: expected a path such as /v1/stream/NAME");
  creation.stream.source = *source;
  if (const auto offset = request.header("Stream-Fork-Offset"); !offset.empty()) {
    creation.offset = offset == "-1" ? Offset() : Offset::parse(offset);
    if (!creation.offset) return invalid("Stream-Fork-Offset: expected an offset in the source stream");
  }
  const auto sub = cut ? numberIn(request.header("Stream-Fork-Sub-Offset")) : 0;
  if (!sub) return invalid("Stream-Fork-Sub-Offset: expected a whole number");
  creation.stream.sub = *sub;
  return {};
}

/// Returns an error if the requested lifetime exceeds the retention time `keeps`.
Result<void> checkLife(const Stream& stream, Duration keeps) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(keeps).count();
  const auto expires = timeFrom(stream.expires);
  if (stream.ttl_s.value_or(0) <= seconds && (!expires || *expires - std::chrono::system_clock::now() <= keeps))
    return {};
  return invalid(
      std::string(expires ? "Stream-Expires-At" : "Stream-TTL") + ": expected at most " + std::to_string(seconds) +
      " s from now, which is this node's retention limit; see the transport's max_age option, or durable.max_age");
}

/// Returns the stream's first event, if any: a fork's `prefix` followed by the body. Returns Code::InvalidArgument for
/// invalid JSON.
Result<std::optional<std::string>> firstEvent(const Creation& creation) {
  const auto& [prefix, body] = std::tie(creation.prefix, creation.body);
  if (!creation.stream.isJson()) return prefix.empty() && body.empty() ? std::nullopt : std::optional(prefix + body);
  if (!body.empty() && !creation.json.accepts(body)) return invalid("body: expected JSON");
  const auto own = messagesOf(body);
  if (prefix.empty()) return own.empty() ? std::nullopt : std::optional(body);
  return std::optional("[" + prefix + (own.empty() ? "" : ",") + std::string(own) + "]");
}

bool isSame(const Creation& creation, const Stream& stream, bool ended) {
  const auto& wanted = creation.stream;
  const bool fork = !wanted.source.empty();
  const bool inherits_time = fork && !wanted.ttl_s && wanted.expires.empty();
  const bool time =
      inherits_time || (wanted.ttl_s == stream.ttl_s && timeFrom(wanted.expires) == timeFrom(stream.expires));
  const bool place = wanted.sub == stream.sub && (!creation.offset || creation.offset->number == stream.at);
  return time && place && wanted.source == stream.source && creation.closes == ended &&
         ((fork && wanted.type.empty()) || stream.hasType(wanted.type));
}

/// Builds the response to a successful PUT. A fork is first registered with its source. `first` is the number of the
/// Edit that created the stream.
Next created(const SharedCreation& creation, bool is_new, std::uint64_t first, const Stream& stream,
             HeaderLines headers) {
  auto answer = reply(is_new ? 201 : 200, std::move(headers));
  answer.type = stream.type;
  if (is_new) answer.headers.emplace_back("Location", creation->location);
  if (stream.source.empty()) return answer;
  return notifySource(
      {creation->channel, first, is_new, stream.source, creation->source_first, creation->limits, answer});
}

Next make(const SharedCreation& creation, const Tail& tail) {
  const auto keeps = creation->limits.keeps(tail);
  auto event = firstEvent(*creation);
  if (!event) return refusal(event.error());
  if (const auto life = checkLife(creation->stream, keeps); !life) return refusal(life.error());
  auto edit = creation->stream.edit(keeps);
  edit.makes = true;
  edit.ends = creation->closes;
  edit.data = *std::move(event);
  if (!creation->inherited.empty()) edit.values["from"] = stretchesText(creation->inherited);
  edit.then = [creation, log = tail.log, has_event = edit.data.has_value()](const auto& number) -> Next {
    if (!number) return refusal(number.error());
    const auto last = has_event ? *number : creation->stream.at;
    return created(creation, true, *number, creation->stream, endHeaders(last, {log}, creation->closes));
  };
  return edit;
}

Next takeSource(const SharedCreation& creation);

/// `ready` is false if the stream is a fork whose source has not been read yet.
Change createAs(const SharedCreation& creation, std::vector<Action> rights, bool ready) {
  return {creation->channel, std::move(rights), [creation, ready](const Tail& tail) -> Next {
            if (!tail.exists && !tail.taken) return ready ? make(creation, tail) : takeSource(creation);
            const auto stream = Stream::of(tail);
            if (!stream) return refusal(409, "stream: its name is already used by a channel with other events");
            if (!stream->lives()) {
              return whenDead(creation->channel, tail, [creation, ready](int status) -> Next {
                if (status == 410) return refusal(409, "stream: its name cannot be reused while it has forks");
                return createAs(creation, {}, ready);
              });
            }
            if (!isSame(*creation, *stream, tail.ended))
              return refusal(409, "stream: it already exists with a different configuration");
            return created(creation, false, tail.first, *stream,
                           endHeaders(stream->last(tail), stream->era, tail.ended));
          }};
}

/// Gives the fork a copy of the first bytes or messages of the source's next event.
Next takePrefix(Creation fork, const Found& found) {
  if (found.lost) return refusal(410, "Stream-Fork-Offset: the source's events at this offset are no longer retained");
  const auto sub = fork.stream.sub;
  const auto next = found.events.empty() ? std::string_view() : found.events.front().data;
  const auto prefix = fork.stream.isJson() ? firstMessages(messagesOf(next), sub) : next.substr(0, sub);
  if (next.empty() || !prefix || prefix->size() < sub) {
    return refusal(400, "Stream-Fork-Sub-Offset: expected at most the size of the source's next append");
  }
  fork.prefix = *prefix;
  return createAs(std::make_shared<const Creation>(std::move(fork)), {}, true);
}

Next inherit(Creation fork, const Stream& source, const Tail& tail) {
  auto& stream = fork.stream;
  if (!stream.type.empty() && !source.hasType(stream.type))
    return refusal(409, "Content-Type: must match the source stream's content type");
  if (stream.type.empty()) stream.type = source.type;
  fork.source_first = tail.first;
  if (!stream.ttl_s && stream.expires.empty())
    std::tie(stream.ttl_s, stream.expires) = std::tie(source.ttl_s, source.expires);
  stream.at = fork.offset ? fork.offset->number : source.last(tail);
  if (stream.at > source.last(tail) || (fork.offset && !source.era.has(*fork.offset))) {
    return refusal(400, "Stream-Fork-Offset: expected an offset in the source stream");
  }
  if (fork.offset && !source.knows(*fork.offset, tail)) {
    return refusal(410, "Stream-Fork-Offset: the source's events at this offset are no longer retained");
  }
  const auto all = source.stretches(stream.source, tail, 0);
  auto rest = source.stretches(stream.source, tail, stream.at);
  if (!all || !rest)
    return refusal(410, "Stream-Forked-From: the beginning of the source stream is no longer retained");
  for (auto stretch : *all) {
    stretch.last = std::min(stretch.last, stream.at);
    if (stretch.after < stretch.last) fork.inherited.push_back(std::move(stretch));
  }
  // A source that was last written by 0.1.0 preview 3 has no stored depth, so the number of inherited ranges serves as
  // a lower bound.
  stream.depth = std::max(source.depth + 1, fork.inherited.size());
  if (stream.depth > kMaxSources) return refusal(400, "Stream-Forked-From: forks can be nested at most 32 levels deep");
  if (stream.sub == 0) return createAs(std::make_shared<const Creation>(std::move(fork)), {}, true);
  return Reading{*std::move(rest), {}, [fork](const Found& found) { return takePrefix(fork, found); }};
}

Next takeSource(const SharedCreation& creation) {
  return Change{creation->stream.source, {Action::Subscribe}, [creation](const Tail& tail) -> Next {
                  const auto source = Stream::of(tail);
                  if (source && source->lives()) return inherit(*creation, *source, tail);
                  return whenDead(creation->stream.source, tail,
                                  [](int status) -> Next { return refusal(status == 410 ? 409 : 404, kNoSource); });
                }};
}

/// Erases a deleted or expired stream that has no forks left, and then does the same for its source.
Next tidy(const std::string& channel) {
  if (channel.empty()) return reply(204);
  return Change{channel, {}, [channel](const Tail& tail) -> Next {
                  const auto stream = Stream::of(tail);
                  if (!stream || stream->lives()) return reply(204);
                  return whenDead(channel, tail,
                                  [source = stream->source](int status) { return tidy(status == 404 ? source : ""); });
                }};
}

}  // namespace

Next create(const ProtocolRequest& request, const std::string& channel, const Limits& limits) {
  Creation creation{channel,
                    std::string(request.base) + std::string(request.path),
                    limits,
                    {},
                    {},
                    std::string(request.body),
                    closes(request),
                    {},
                    {}};
  creation.json = {request.is_json};
  auto& stream = creation.stream;
  if (const auto good = readTimes(request, stream); !good) return refusal(good.error());
  if (const auto good = readFork(request, creation); !good) return refusal(good.error());
  stream.type = request.header("Content-Type");
  if (stream.type.size() > kLongestType) return refusal(400, "Content-Type: expected at most 256 bytes");
  const bool fork = !stream.source.empty();
  if (stream.type.empty() && !fork) stream.type = "application/octet-stream";
  return createAs(std::make_shared<const Creation>(std::move(creation)), {Action::Publish}, !fork);
}

Next erase(const std::string& channel, const Limits& limits) {
  return Change{channel, {Action::Admin}, [channel, limits](const Tail& tail) -> Next {
                  auto stream = Stream::of(tail);
                  if (!stream || !stream->lives()) return whenDead(channel, tail, absent);
                  stream->deleted = true;
                  auto edit = stream->edit(limits.keeps(tail));
                  edit.ends = true;
                  edit.erases = stream->forks == 0;
                  edit.then = [next = edit.erases ? stream->source : channel](const auto& number) -> Next {
                    return number ? tidy(next) : refusal(number.error());
                  };
                  return edit;
                }};
}

}  // namespace sse::durable
