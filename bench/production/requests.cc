#include "bench/production/requests.h"

#include <algorithm>
#include <cctype>
#include <charconv>

#include "bench/bearer.h"

namespace sse::bench {

namespace {

constexpr size_t kEventBytes = 150;

std::string channelOf(std::optional<size_t> user) { return user ? "u" + std::to_string(*user) : "all"; }

std::string percentEncode(std::string_view text) {
  constexpr std::string_view kHex = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (std::isalnum(byte) != 0 || c == '-' || c == '_' || c == '.') {
      encoded += c;
    } else {
      encoded += {'%', kHex[byte / 16], kHex[byte % 16]};
    }
  }
  return encoded;
}

/// Parses the number at the start of `text`, and advances past the next hyphen.
template <typename Number>
std::optional<Number> takeField(std::string_view& text) {
  Number value = 0;
  const bool is_number = std::from_chars(text.data(), text.data() + text.size(), value).ec == std::errc();
  text.remove_prefix(std::min(text.find('-') + 1, text.size()));
  return is_number ? std::optional(value) : std::nullopt;
}

std::string post(const std::string& target, const std::string& headers, const std::string& body) {
  return "POST " + target + " HTTP/1.1\r\nHost: localhost\r\n" + headers +
         "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

StreamRequest browserRequest() {
  StreamRequest request;
  request.headers = {
      {"accept", "text/event-stream"},
      {"accept-encoding", "gzip, deflate, br, zstd"},
      {"accept-language", "en-US,en;q=0.9"},
      {"user-agent",
       "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36"},
  };
  return request;
}

}  // namespace

StreamRequest streamRequest(ServerKind kind, size_t user, std::string_view last_event_id) {
  const std::string name = channelOf(user);
  const std::string channels = R"(["all",")" + name + R"("])";
  StreamRequest request = browserRequest();
  if (kind == ServerKind::Nchan) {
    request.target = "/user/" + name;
  } else if (kind == ServerKind::Centrifugo) {
    const std::string token = userToken(name, R"("channels":)" + channels);
    request.target = "/connection/uni_sse?cf_connect=" + percentEncode(R"({"token":")" + token + R"("})");
  } else if (kind == ServerKind::Mercure) {
    request.headers.emplace_back("authorization", "Bearer " + mercureUserToken(name));
    request.target = "/.well-known/mercure?match=all&match=" + name;
  } else {
    const std::string token = userToken(name, R"("sse":{"subscribe":)" + channels + "}");
    request.headers.emplace_back("authorization", "Bearer " + token);
    request.target = "/subscribe?channel=all&channel=" + name + "&names=true&identities=true&restrictions=true";
    if (!last_event_id.empty()) request.target += "&last_event_id=" + percentEncode(last_event_id);
  }
  return request;
}

std::vector<std::string> valuesFlags() { return {"--channels", R"([{"match":"prices/*","latest":true}])"}; }

StreamRequest valuesRequest(size_t user) {
  StreamRequest request = browserRequest();
  const std::string token = userToken(channelOf(user), R"("sse":{"subscribe":["prices/*"]})");
  request.headers.emplace_back("authorization", "Bearer " + token);
  request.target = "/subscribe?match=prices/*&latest=true";
  return request;
}

std::string publishValueRequest(size_t number) {
  std::string data = kMarker + std::string("price-") + std::to_string(number) + "-0";
  data.resize(kEventBytes, 'x');
  return post("/publish/prices/" + std::to_string(number), "Authorization: Bearer " + bearerToken(), data);
}

std::string publishRequest(ServerKind kind, const Stamp& stamp) {
  const std::string channel = channelOf(stamp.user);
  const std::string key = channel + "-" + std::to_string(stamp.sequence) + "-" + std::to_string(stamp.sent_ns);
  std::string data = kMarker + key;
  data.resize(kEventBytes, 'x');
  if (kind == ServerKind::Centrifugo) {
    return post("/api/publish", "Content-Type: application/json\r\nX-API-Key: " + std::string(kJwtSecret),
                R"({"channel":")" + channel + R"(","idempotency_key":")" + key + R"(","data":")" + data + R"("})");
  }
  if (kind == ServerKind::Mercure) {
    static const std::string headers =
        "Content-Type: application/x-www-form-urlencoded\r\nAuthorization: Bearer " + mercureToken();
    return post("/.well-known/mercure", headers,
                "topic=" + channel + (stamp.user ? "&private=on" : "") + "&data=" + percentEncode(data));
  }
  std::string headers = "Content-Type: text/plain";
  if (isSseCluster(kind)) {
    static const std::string token = bearerToken();
    headers += "\r\nAuthorization: Bearer " + token + "\r\nIdempotency-Key: " + key;
  }
  return post("/publish/" + channel, headers, data);
}

std::optional<Stamp> findStamp(std::string_view line) {
  const size_t marker = line.find(kMarker);
  if (marker == std::string_view::npos) return std::nullopt;
  line.remove_prefix(marker + 1);
  if (line.starts_with('u')) line.remove_prefix(1);
  const auto user = takeField<size_t>(line);
  const auto sequence = takeField<uint64_t>(line);
  const auto sent_ns = takeField<int64_t>(line);
  if (!sequence || !sent_ns) return std::nullopt;
  return Stamp{user, *sequence, *sent_ns};
}

}  // namespace sse::bench
