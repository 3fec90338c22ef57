#include "api/publish/upload.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "api/authorizer.h"
#include "api/http_status.h"
#include "api/json_text.h"
#include "base/clock.h"
#include "channel/frame.h"
#include "channel/position.h"
#include "http/media_type.h"
#include "sse/header.h"

namespace sse::api {

void Upload::onBodyLost(Lost why) {
  body_lost_ = true;
  if (why == Lost::Gone) return writer_->abort(std::nullopt);
  if (why != Lost::Late) return writer_->abort(invalid("request body: malformed chunk"));
  writer_->abort(Error{Code::Timeout, server::kLatePiece});
}

bool Upload::setReading(bool reading) {
  if (body_lost_) return true;
  auto* connection = parts_.server.find(connection_);
  if (connection == nullptr) return false;
  reading ? connection->readBody(*this) : connection->pauseBody();
  return true;
}

bool Upload::mayPublish() { return takeFromRates(channel_); }

Result<bool> Upload::mayStore(std::uint64_t offset, const publish::BodyCutter::Cut& event) {
  if (!charge_) return true;
  if (std::exchange(charged_offset_, offset) != offset) charge_->restart();
  const auto rejection = charge_->raiseTo(UserCharge::costOf(channel::bodySize(event.event, event.data, std::nullopt)));
  if (rejection && rejection->error.code == Code::TooLarge) return rejection->error;
  return !rejection;
}

bool Upload::mayBegin() {
  if (parts_.server.find(connection_) != nullptr) return takeFromRates({});
  writer_->abort(std::nullopt);
  return false;
}

bool Upload::mayHold(std::size_t bytes) {
  if (place_ == nullptr) return true;
  const bool needs_room = bytes > std::max(line_.bytes(), memory::Buffer::kSmallBody);
  if ((!needs_room || parts_.node.memory->buffers().acceptsWork()) && place_->resize(bytes)) {
    line_.set(bytes);
    return true;
  }
  parts_.node.counters->limited_lines.add();
  return false;
}

bool Upload::takeFromRates(std::string_view channel) {
  auto& rates = parts_.node.publish_rates;
  auto& counters = *parts_.node.counters;
  const auto now = base::microseconds(parts_.loop.now());
  const bool fast = rates.of_publisher.perSecond() != 0 && !rates.of_publisher.take(rate_name_, 1, now);
  const bool waits = fast || rates.of_channel.take(channel, now);
  if (waits && !held_back_) (fast ? counters.limited_rate : counters.limited_channel_rate).add();
  held_back_ = waits;
  return !waits;
}

void Upload::reply(const publish::Writer::Reply& reply) {
  place_.reset();
  line_.set(0);
  auto* connection = parts_.server.find(connection_);
  if (connection == nullptr) return;
  if (reply.refusal) return refuse(*connection, reply);
  nlohmann::json answer{{"bytes", reply.bytes},
                        {"ended", reply.ending != channel::Ending::None},
                        {"events", reply.events},
                        {"id", channel::identityText(reply.last_id)}};
  if (!ignored_.empty()) answer["ignored"] = ignored_;
  if (reply.hint != nullptr) answer["hint"] = reply.hint;
  connection->respond(200, "application/json", jsonText(answer));
  connection->answered();
}

http::ProblemCode Upload::problemCodeFor(const publish::Writer::Reply& reply) const {
  using Conflict = publish::Writer::Conflict;
  const Error& error = *reply.refusal;
  if (reply.conflict == Conflict::OffsetMismatch) return http::kOffsetMismatch;
  if (reply.conflict == Conflict::NewRequired) return http::kNewRequired;
  if (error.code == Code::AlreadyExists && reply.ending != channel::Ending::None) return http::kRunEnded;
  if (reply.filtered) return problemCodeOf(error, http::kEventRejected);
  if (error.code == Code::Timeout) return http::kRequestTimeout;
  // If the HTTP framing broke, the content may still be valid. Do not report `invalid-body` then, because the client
  // may send the same content again.
  return problemCodeOf(error, body_lost_ ? http::kBadRequest : http::kInvalidBody);
}

void Upload::refuse(server::Exchange& connection, const publish::Writer::Reply& reply) const {
  const auto code = problemCodeFor(reply);
  const int status = code.status;
  auto problem = nlohmann::json::parse(http::problemJson(code, reply.refusal->text));
  problem["bytes"] = reply.bytes;
  problem["events"] = reply.events;
  if (reply.last_id.number != 0) problem["id"] = channel::identityText(reply.last_id);
  if (status == 409 && reply.ending != channel::Ending::None) problem["ended"] = nameOf(reply.ending);
  const auto offset = std::to_string(reply.bytes);
  std::vector<http::Header> headers{{"Upload-Offset", offset}};
  if (status == 503) headers.push_back({"Retry-After", "1"});
  if (status == 401) headers.push_back({"WWW-Authenticate", kInvalidToken});
  const auto path = "/publish/" + channel_;
  http::Head asked;
  asked.method = http::Method::Put;
  asked.method_text = "PUT";
  asked.path = path;
  const server::Exchange::Answering answering(connection, &asked);
  connection.respond(status, http::kProblemType, jsonText(problem), headers);
  connection.answered();
}

Result<publish::BodyCutter::Kind> bodyKindOf(std::string_view content_type) {
  using Kind = publish::BodyCutter::Kind;
  const auto is = [name = content_type.substr(0, content_type.find_first_of("; "))](std::string_view other) {
    return sameWithoutCase(name, other);
  };
  // `charsetOf` is empty for UTF-8, so this rejects only the other Unicode encodings. An 8-bit charset is accepted,
  // because clients often declare one by default. Invalid UTF-8 in such a body is rejected when it arrives.
  const auto charset = http::charsetOf(content_type).substr(0, 3);
  if (sameWithoutCase(charset, "utf") || sameWithoutCase(charset, "ucs")) {
    return Error{Code::Unsupported, "content-type: expected the charset UTF-8"};
  }
  using enum http::MediaType;
  const auto type = http::mediaType(content_type);
  if (type == Ndjson) return Kind::Lines;
  if (type == EventStream) return Kind::Blocks;
  if (type == Text || type == None || type == Form || is("application/octet-stream")) return Kind::Text;
  return Error{Code::Unsupported,
               "content-type: expected text/plain, application/x-ndjson or text/event-stream; to publish a single "
               "event, use POST"};
}

}  // namespace sse::api
