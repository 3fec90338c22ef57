#include "bench/dialect.h"

#include <algorithm>
#include <charconv>

#include "bench/bearer.h"

namespace sse::bench {

namespace {

constexpr size_t kChannelDigits = 5;

/// The channel as a server has it that is told of it in the body.
std::string paddedChannel(size_t channel) {
  std::string digits = std::to_string(channel);
  return std::string(kChannelDigits - std::min(digits.size(), kChannelDigits), '0') + digits;
}

bool speaksMercure(ServerKind kind) { return kind == ServerKind::Mercure || kind == ServerKind::Hub; }

bool speaksDurable(ServerKind kind) {
  return kind == ServerKind::Durable || kind == ServerKind::Reference || kind == ServerKind::Electric;
}

}  // namespace

std::string_view nameOf(ServerKind kind) {
  switch (kind) {
    case ServerKind::Floor: return "floor";
    case ServerKind::Nchan: return "nchan";
    case ServerKind::Ours: return "ours";
    case ServerKind::Hub: return "hub";
    case ServerKind::Mercure: return "mercure";
    case ServerKind::Centrifugo: return "centrifugo";
    case ServerKind::Durable: return "durable";
    case ServerKind::Reference: return "reference";
    case ServerKind::Electric: return "electric";
    case ServerKind::Previous: return "previous";
  }
  return "?";
}

bool isSseCluster(ServerKind kind) {
  using enum ServerKind;
  return kind == Ours || kind == Hub || kind == Durable || kind == Previous;
}

std::string subscribeRequest(size_t channel, std::string_view last_event_id) {
  std::string request =
      "GET /subscribe/" + std::to_string(channel) + " HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n";
  if (!last_event_id.empty()) request.append("Last-Event-ID: ").append(last_event_id).append("\r\n");
  return request + "\r\n";
}

std::string subscribeRequest(ServerKind kind, size_t channel) {
  std::string target;
  if (speaksMercure(kind)) {
    target = "/.well-known/mercure?match=" + paddedChannel(channel);
  } else if (kind == ServerKind::Centrifugo) {
    target = "/connection/uni_sse?cf_connect=%7B%22subs%22:%7B%22" + paddedChannel(channel) + "%22:%7B%7D%7D%7D";
  } else if (speaksDurable(kind)) {
    target = "/v1/stream/" + std::to_string(channel) + "?offset=now&live=sse";
  } else {
    return subscribeRequest(channel);
  }
  return "GET " + target + " HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n";
}

std::string dataOf(uint64_t sequence, size_t size) {
  const auto digits = std::to_string(sequence);
  return '"' + std::string(size - kMarkerDigits - 3, 'x') + kMarker + std::string(kMarkerDigits - digits.size(), '0') +
         digits + '"';
}

std::string createRequest(size_t channel) {
  return "PUT /v1/stream/" + std::to_string(channel) +
         " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 0\r\n\r\n";
}

PublishRequests::PublishRequests(ServerKind kind, size_t size, std::string_view headers)
    : digits_from_end_(kMarkerDigits + 1) {
  if (speaksMercure(kind) || kind == ServerKind::Centrifugo) {
    fillBody(kind, size);
    return;
  }
  if (speaksDurable(kind)) head_ = "POST /v1/stream/";
  const size_t fixed = kMarkerDigits + 3;  // quotes and marker
  std::string body = '"' + std::string(std::max(size, fixed) - fixed, 'x') + kMarker;
  body.append(kMarkerDigits, '0').append("\"");
  if (kind == ServerKind::Ours) {
    body = "{\"data\":" + body + "}";
    digits_from_end_ += 1;
  }
  setBody(body, headers);
}

PublishRequests PublishRequests::ofObject(std::string_view object, std::string_view headers) {
  constexpr std::string_view kEnd = R"("}})";
  PublishRequests requests(ServerKind::Ours, 0);
  std::string body = R"({"data":)" + std::string(object.substr(0, object.rfind('"'))) + kMarker;
  requests.setBody(body.append(kMarkerDigits, '0').append(kEnd), headers);
  requests.digits_from_end_ = kMarkerDigits + kEnd.size();
  return requests;
}

void PublishRequests::setBody(const std::string& body, std::string_view headers) {
  rest_ = " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: " +
          std::to_string(body.size()) + "\r\n" + std::string(headers) + "\r\n" + body;
}

/// For servers that take the channel from the body.
void PublishRequests::fillBody(ServerKind kind, size_t size) {
  const bool form = speaksMercure(kind);
  const size_t fixed = kMarkerDigits + (form ? 1 : 3);  // quotes and marker
  const std::string filling(std::max(size, fixed) - fixed, 'x');
  const std::string digits(kMarkerDigits, '0');
  const std::string before = form ? "topic=" : "{\"channel\":\"";
  rest_ = form ? "&data=" + filling + "%23" + digits : "\",\"data\":\"" + filling + kMarker + digits + "\"}";
  digits_from_end_ = kMarkerDigits + (form ? 0 : 2);
  channel_digits_ = kChannelDigits;
  head_ = form ? "POST /.well-known/mercure HTTP/1.1\r\nAuthorization: Bearer " + mercureToken() +
                     "\r\nContent-Type: application/x-www-form-urlencoded"
               : "POST /api/publish HTTP/1.1\r\nContent-Type: application/json";
  head_ += "\r\nHost: localhost\r\nContent-Length: " + std::to_string(before.size() + kChannelDigits + rest_.size()) +
           "\r\n\r\n" + before;
}

void PublishRequests::append(std::string& out, size_t channel, uint64_t sequence) const {
  char number[24];
  const auto length = static_cast<size_t>(std::to_chars(number, number + sizeof number, channel).ptr - number);
  out.append(head_)
      .append(channel_digits_ - std::min(length, channel_digits_), '0')
      .append(number, length)
      .append(rest_);
  for (size_t at = out.size() - digits_from_end_ + kMarkerDigits; sequence != 0; sequence /= 10) {
    out[--at] = static_cast<char>('0' + sequence % 10);
  }
}

}  // namespace sse::bench
