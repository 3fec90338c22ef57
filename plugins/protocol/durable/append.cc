// POST: appends to a stream, closes it, or both.
#include <memory>
#include <utility>

#include "protocol/durable/stream.h"

namespace sse::durable {
namespace {

constexpr std::size_t kLongestName = 256;  ///< maximum size of a Producer-Id or Stream-Seq, in bytes

/// A writer that numbers its requests. Its latest Producer-Epoch and Producer-Seq headers are stored with the channel,
/// under the name "producer NAME" (see Edit::values).
struct Producer {
  std::string name;  ///< empty if the request has no producer
  std::uint64_t epoch = 0;
  std::uint64_t seq = 0;

  [[nodiscard]] std::string key() const { return "producer " + name; }
  [[nodiscard]] std::string place() const { return std::to_string(epoch) + " " + std::to_string(seq); }
  [[nodiscard]] HeaderLines addTo(HeaderLines headers) const {
    if (name.empty()) return headers;
    headers.insert(headers.end(), {{"Producer-Epoch", std::to_string(epoch)}, {"Producer-Seq", std::to_string(seq)}});
    return headers;
  }
};

struct Appending {
  std::string channel;
  Limits limits;
  std::string type;
  std::string body;
  std::optional<std::string> seq;
  bool closes = false;
  Producer producer;
  JsonCheck json = {};
  mutable std::optional<bool> has_messages = {};

  /// Returns true if the body is JSON other than an empty array. The result is cached, because the append is evaluated
  /// again if another request changes the stream first.
  [[nodiscard]] bool hasMessages() const {
    if (!has_messages) has_messages = json.accepts(body) && !messagesOf(body).empty();
    return *has_messages;
  }
};

Result<Producer> producerOf(const ProtocolRequest& request) {
  if (!has(request, "Producer-Id") && !has(request, "Producer-Epoch") && !has(request, "Producer-Seq"))
    return Producer();
  const auto name = request.header("Producer-Id");
  const auto epoch = numberIn(request.header("Producer-Epoch"));
  const auto seq = numberIn(request.header("Producer-Seq"));
  if (name.empty() || name.size() > kLongestName || !epoch || !seq) {
    return invalid("Producer-Id: expected 1 to 256 bytes, and whole numbers as Producer-Epoch and Producer-Seq");
  }
  return Producer{std::string(name), *epoch, *seq};
}

/// Returns the response to a duplicate or out-of-order request, or nullopt if the request is the producer's next one.
std::optional<Reply> outOfTurn(const Producer& producer, const Stream& stream, const Tail& tail) {
  if (producer.name.empty()) return std::nullopt;
  const auto place = tail.value(producer.key());
  const auto blank = std::min(place.find(' '), place.size());
  const Producer known{producer.name, numberIn(place.substr(0, blank)).value_or(0),
                       numberIn(place.substr(std::min(blank + 1, place.size()))).value_or(0)};
  if (!place.empty() && producer.epoch < known.epoch) {
    return refusal(403, "Producer-Epoch: a producer with a later epoch has taken over",
                   {{"Producer-Epoch", std::to_string(known.epoch)}});
  }
  if (!place.empty() && producer.epoch > known.epoch) {
    return producer.seq == 0 ? std::nullopt : std::optional(refusal(400, "Producer-Seq: expected 0 in a new epoch"));
  }
  const auto expected = place.empty() ? 0 : known.seq + 1;
  if (producer.seq == expected) return std::nullopt;
  if (producer.seq < expected) return reply(204, known.addTo(endHeaders(stream.last(tail), stream.era, false)));
  return refusal(
      409, "Producer-Seq: earlier sequence numbers are missing",
      {{"Producer-Expected-Seq", std::to_string(expected)}, {"Producer-Received-Seq", std::to_string(producer.seq)}});
}

Reply toClosed(const Appending& post, const Stream& stream, const HeaderLines& end) {
  const auto& producer = post.producer;
  const bool again =
      producer.name.empty() ? post.closes && post.body.empty() : stream.closer == producer.key() + producer.place();
  return again ? reply(204, producer.addTo(end)) : refusal(409, "stream: it is closed", end);
}

Next appendTo(const Appending& post, Stream& stream, const Tail& tail) {
  if (tail.ended) return toClosed(post, stream, endHeaders(stream.last(tail), stream.era, true));
  const bool has_event = !post.body.empty();
  if (has_event && !stream.hasType(post.type))
    return refusal(409, "Content-Type: expected the stream's content type, " + stream.type);
  if (auto answer = outOfTurn(post.producer, stream, tail)) return *std::move(answer);
  if (post.seq && !stream.seq.empty() && *post.seq <= stream.seq)
    return refusal(409, "Stream-Seq: must be greater than the previous value");
  if (has_event && stream.isJson() && !post.hasMessages()) {
    return refusal(400, "body: expected JSON other than an empty array");
  }
  const auto& producer = post.producer;
  if (post.seq) stream.seq = *post.seq;
  if (post.closes && !producer.name.empty()) stream.closer = producer.key() + producer.place();
  auto edit = stream.edit(post.limits.keeps(tail));
  if (has_event) edit.data = post.body;
  if (!producer.name.empty()) edit.values[producer.key()] = producer.place();
  edit.ends = post.closes;
  edit.then = [producer, has_event, closes = post.closes, last = stream.last(tail),
               era = stream.era](const auto& number) -> Next {
    if (!number) return refusal(number.error());
    const int status = has_event && !producer.name.empty() ? 200 : 204;
    return reply(status, producer.addTo(endHeaders(has_event ? *number : last, era, closes)));
  };
  return edit;
}

}  // namespace

Next append(const ProtocolRequest& request, const std::string& channel, const Limits& limits) {
  auto producer = producerOf(request);
  if (!producer) return refusal(producer.error());
  auto kept = std::make_shared<Appending>();
  Appending& post = *kept;
  post.channel = channel;
  post.limits = limits;
  post.type = request.header("Content-Type");
  post.body = request.body;
  post.closes = closes(request);
  post.producer = *std::move(producer);
  post.json = {request.is_json};
  if (has(request, "Stream-Seq")) post.seq = request.header("Stream-Seq");
  if (post.seq && post.seq->size() > kLongestName) return refusal(400, "Stream-Seq: expected at most 256 bytes");
  if (post.body.empty() && !post.closes) return refusal(400, "body: required unless Stream-Closed is true");
  if (!post.body.empty() && post.type.empty())
    return refusal(400, "Content-Type: required, and must match the stream's content type");
  const auto right = post.body.empty() ? Action::End : Action::Publish;
  return Change{channel, {right}, [post = std::move(kept)](const Tail& tail) {
                  auto stream = Stream::of(tail);
                  if (!stream || !stream->lives()) return whenDead(post->channel, tail, absent);
                  return appendTo(*post, *stream, tail);
                }};
}

}  // namespace sse::durable
