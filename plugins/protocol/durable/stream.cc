#include "protocol/durable/stream.h"

#include <algorithm>
#include <chrono>
#include <concepts>

#include <nlohmann/json.hpp>

#include "sse/base64.h"
#include "sse/form.h"
#include "sse/units.h"
#include "sse/unix_time.h"

namespace sse::durable {
namespace {

using nlohmann::json;

constexpr std::size_t kDigits = 16;
/// Each fork raises the size limit for its source's channel values by this many bytes. The list of forks therefore does
/// not use up the space in which the sequence numbers of producers are stored.
constexpr std::size_t kMaxOfFork = 750;
constexpr std::int64_t kLongestTime = std::int64_t{1} << 60U;  ///< in ms; the sum of two does not overflow
constexpr std::size_t kOfEachReply = 3;                        ///< number of headers that reply() adds
constexpr std::string_view kBlanks = " \t\r\n";
constexpr std::string_view kExposed =
    "Stream-Next-Offset, Stream-Up-To-Date, Stream-Closed, Stream-Cursor, Stream-TTL, Stream-Expires-At, "
    "Stream-SSE-Data-Encoding, Producer-Epoch, Producer-Seq, Producer-Expected-Seq, Producer-Received-Seq, ETag, "
    "Location";

std::int64_t millisecondsOf(std::chrono::system_clock::time_point time) {
  return std::chrono::duration_cast<Duration>(time.time_since_epoch()).count();
}

std::int64_t nowMs() { return millisecondsOf(std::chrono::system_clock::now()); }

/// Returns the minimum interval at which reads renew a stream's TTL.
std::int64_t useMs(std::int64_t ttl_s) { return std::min<std::int64_t>(ttl_s * 1000 / 8, 60'000); }

/// Returns when the stream expires if it was last used at `used_ms`, or nullopt if it never does.
std::optional<std::int64_t> endMs(const Stream& stream, std::int64_t used_ms) {
  if (stream.ttl_s) return used_ms + *stream.ttl_s * 1000 + useMs(*stream.ttl_s);
  if (stream.expires.empty()) return std::nullopt;
  const auto expires = timeFrom(stream.expires);
  return expires ? std::optional(millisecondsOf(*expires)) : std::nullopt;
}

std::string_view trimmed(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

/// Serializes JSON, replacing invalid UTF-8, which header values may contain.
std::string textOf(const json& value) { return value.dump(-1, ' ', false, json::error_handler_t::replace); }

/// Returns true if `body` may contain something that only the full parser rejects: an unpaired surrogate, or a number
/// too large for a double.
bool needsParser(std::string_view body) {
  constexpr std::size_t kSafeDigits = 200;
  constexpr std::size_t kSafeExponent = 2;
  std::size_t left = kSafeDigits;
  for (const char c : body) {
    if (c < '0' || c > '9') {
      left = c == 'e' || c == 'E' || c == '+' ? kSafeExponent : kSafeDigits;
    } else if (left-- == 0) {
      return true;
    }
  }
  return body.find("\\ud") != std::string_view::npos || body.find("\\uD") != std::string_view::npos;
}

/// The number of possible event log epochs, which have eight base-32 digits.
constexpr std::uint64_t kLogs = std::uint64_t{1} << 40U;

/// Also accepts `code + 1`, because the Yjs server of Durable Streams adds 1 to the second half of an offset to
/// continue reading after that offset.
bool isCode(std::uint64_t given, std::uint64_t code) { return given == code || given == code + 1; }

}  // namespace

std::optional<Offset> Offset::parse(std::string_view text) {
  if (text.size() != 2 * kDigits + 1 || text[kDigits] != '_') return std::nullopt;
  const auto number = parseNumber<std::uint64_t>(text.substr(0, kDigits));
  const auto log = parseNumber<std::uint64_t>(text.substr(kDigits + 1));
  return number && log ? std::optional(Offset{*number, *log}) : std::nullopt;
}

/// Encodes the event log's epoch and the last data loss in one number. After a possible data loss, a log skips at least
/// a million event numbers, so `loss` divided by a million is enough to distinguish losses. Codes repeat after 9
/// billion event numbers.
std::uint64_t Era::code() const {
  std::uint64_t code = loss == 0 ? 0 : 1 + loss / 1'000'000 % 9000;
  for (const char c : log) code = code * 32 + static_cast<std::uint64_t>(c <= '9' ? c - '0' : c - 'a' + 10);
  return code;
}

bool Era::has(const Offset& offset) const { return offset.number == 0 || isCode(offset.log % kLogs, code() % kLogs); }

bool Era::issued(const Offset& offset) const { return isCode(offset.log, code()); }

bool Era::follows(const Offset& offset) const {
  return has(offset) && (offset.number == 0 || offset.number > loss || issued(offset));
}

std::string Offset::text() const {
  std::string text;
  text.reserve(2 * kDigits + 1);
  for (const auto part : {number, log}) {
    const auto digits = std::to_string(part);
    text.append(text.empty() ? "" : "_").append(kDigits - std::min(kDigits, digits.size()), '0').append(digits);
  }
  return text;
}

namespace {

/// Throws if a member has the wrong type.
Stream streamOf(const json& kept) {
  Stream stream;
  stream.type = kept.value("type", "");
  if (kept.contains("ttl")) stream.ttl_s = kept.value("ttl", std::int64_t{0});
  stream.expires = kept.value("expires", "");
  stream.source = kept.value("source", "");
  stream.at = kept.value("at", std::uint64_t{0});
  stream.sub = kept.value("sub", std::uint64_t{0});
  stream.used_ms = kept.value("used", std::int64_t{0});
  if (stream.ttl_s) stream.ttl_s = std::clamp<std::int64_t>(*stream.ttl_s, 0, kLongestTime / 1000);
  stream.used_ms = std::clamp<std::int64_t>(stream.used_ms, 0, kLongestTime);
  stream.seq = base64::decode(kept.value("seq", ""));
  stream.closer = base64::decode(kept.value("closer", ""));
  stream.forks = kept.value("forks", std::size_t{0});
  stream.next_place = kept.value("place", std::size_t{0});
  stream.depth = kept.value("depth", std::size_t{stream.source.empty() ? 0U : 1U});
  stream.era.loss = kept.value("loss", std::uint64_t{0});
  stream.deleted = kept.value("deleted", false);
  return stream;
}

std::optional<Stream> parseStream(const std::string& text) {
  const auto kept = json::parse(text, nullptr, false);
  if (!kept.is_object() || !kept.contains("type")) return std::nullopt;
  // The plugin stores only integers. The parser reads an oversized number as a float, and converting that float to an
  // integer would be undefined behavior.
  if (std::ranges::any_of(kept, [](const json& member) { return member.is_number_float(); })) return std::nullopt;
  try {
    return streamOf(kept);
  } catch (const json::exception&) {
    return std::nullopt;
  }
}

/// Writes a JSON object directly as text. Building a json value first would be a large part of an append's cost.
class ObjectText {
 public:
  void addRaw(std::string_view name, std::string_view value) {
    text_.append(text_.empty() ? "{\"" : ",\"").append(name).append("\":").append(value);
  }
  void add(std::string_view name, std::integral auto number) { addRaw(name, std::to_string(number)); }
  void add(std::string_view name, const std::string& value) {
    const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
    if (!std::ranges::all_of(value, is_plain)) return addRaw(name, textOf(value));
    addRaw(name, "\"");
    text_.append(value).append("\"");
  }
  [[nodiscard]] std::string finish() && { return std::move(text_) + '}'; }

 private:
  std::string text_;
};

std::string encodeStream(const Stream& stream, std::int64_t used_ms) {
  ObjectText kept;
  kept.add("type", stream.type);
  if (stream.ttl_s) {
    kept.add("ttl", *stream.ttl_s);
    kept.add("used", used_ms);
  }
  if (!stream.expires.empty()) kept.add("expires", stream.expires);
  if (!stream.source.empty()) {
    kept.add("source", stream.source);
    kept.add("at", stream.at);
    kept.add("sub", stream.sub);
    kept.add("depth", stream.depth);
  }
  if (!stream.seq.empty()) kept.add("seq", base64::encode(stream.seq));
  if (!stream.closer.empty()) kept.add("closer", base64::encode(stream.closer));
  if (stream.forks != 0) kept.add("forks", stream.forks);
  if (stream.next_place != 0) kept.add("place", stream.next_place);
  if (stream.era.loss != 0) kept.add("loss", stream.era.loss);
  if (stream.deleted) kept.addRaw("deleted", "true");
  return std::move(kept).finish();
}

}  // namespace

std::optional<Stream> Stream::of(const Tail& tail) {
  // Cache the last result. Streams of one content type have identical metadata unless they have fields such as a TTL, a
  // source or a Stream-Seq.
  thread_local std::string last_text;
  thread_local std::optional<Stream> last;
  if (auto text = tail.exists ? tail.value("") : ""; text != last_text) {
    last = parseStream(text);
    last_text = std::move(text);
  }
  auto stream = last;
  if (stream) stream->era = {tail.log, std::max(stream->era.loss, tail.loss > tail.first ? tail.loss : 0)};
  return stream;
}

Edit Stream::edit(Duration keeps) const {
  const auto now_ms = nowMs();
  const auto end = forks == 0 ? endMs(*this, now_ms) : std::nullopt;
  Edit edit{.keep = end ? Duration(*end - now_ms) : keeps, .allowance = Edit::kMostValues + forks * kMaxOfFork};
  edit.values.emplace("", encodeStream(*this, now_ms));
  return edit;
}

bool Stream::lives() const {
  const auto end = endMs(*this, used_ms);
  return !deleted && (!end || *end > nowMs());
}

bool Stream::needsUse() const { return ttl_s && nowMs() > used_ms + useMs(*ttl_s); }

bool Stream::isJson() const { return hasType("application/json"); }

bool Stream::hasType(std::string_view other) const {
  const auto name = [](std::string_view whole) { return trimmed(whole.substr(0, whole.find(';'))); };
  return type == other || sameWithoutCase(name(type), name(other));
}

std::optional<std::vector<Reading::Stretch>> Stream::stretches(const std::string& channel, const Tail& tail,
                                                               std::uint64_t after) const {
  std::vector<Reading::Stretch> found;
  if (after < at) {
    const auto inherited = json::parse(tail.value("from"), nullptr, false);
    if (!inherited.is_array()) return std::nullopt;
    for (const auto& each : inherited) {
      const bool is_stretch =
          each.is_array() && each.size() == 3 && each[0].is_string() && each[1].is_number() && each[2].is_number();
      if (!is_stretch) return std::nullopt;
      Reading::Stretch stretch{each.at(0), each.at(1), each.at(2)};
      stretch.after = std::max(stretch.after, after);
      if (stretch.after < stretch.last) found.push_back(std::move(stretch));
    }
  }
  found.push_back({channel, std::max(after, tail.first - 1), tail.last});
  return found;
}

std::string stretchesText(const std::vector<Reading::Stretch>& stretches) {
  auto all = json::array();
  for (const auto& [channel, after, last] : stretches) all.push_back(json::array({channel, after, last}));
  return textOf(all);
}

/// The sandbox policy is needed because a stream may hold HTML, which must not run with this node's origin.
Reply reply(int status, HeaderLines headers) {
  headers.reserve(headers.size() + kOfEachReply);
  headers.emplace_back("Access-Control-Expose-Headers", kExposed);
  headers.emplace_back("Cross-Origin-Resource-Policy", "cross-origin");
  headers.emplace_back("Content-Security-Policy", "sandbox");
  return {status, {}, {}, std::move(headers)};
}

Reply refusal(int status, std::string_view why, HeaderLines headers) {
  auto answer = reply(status, std::move(headers));
  answer.type = "application/problem+json";
  answer.body = textOf({{"status", status}, {"detail", why}});
  return answer;
}

Reply refusal(const Error& error) {
  if (error.code == Code::TooLarge) return refusal(413, error.text);
  if (error.code == Code::LimitReached) return refusal(429, error.text);
  if (error.code == Code::AlreadyExists) return refusal(409, error.text);
  return error.code == Code::InvalidArgument ? refusal(400, error.text)
                                             : refusal(503, error.text, {{"Retry-After", "1"}});
}

HeaderLines endHeaders(std::uint64_t last, const Era& era, bool closed) {
  HeaderLines headers;
  headers.reserve(2 + kOfEachReply);
  headers.emplace_back("Stream-Next-Offset", era.at(last).text());
  if (closed) headers.emplace_back("Stream-Closed", "true");
  return headers;
}

Next absent(int status) {
  return refusal(status, status == 404 ? "stream: not found"
                                       : "stream: it was deleted or has expired, and is retained only for its forks");
}

bool JsonCheck::accepts(std::string_view body) const {
  constexpr std::size_t kMaxParsed = 1 << 20;
  if (quick == nullptr) return json::accept(body);
  if (body.size() > kMaxParsed) return quick(body);
  return (!needsParser(body) && quick(body)) || json::accept(body);
}

std::string_view messagesOf(std::string_view json) {
  if (json.starts_with("\xEF\xBB\xBF")) json.remove_prefix(3);
  json = trimmed(json);
  return json.starts_with('[') ? trimmed(json.substr(1, json.size() - 2)) : json;
}

std::optional<std::string_view> firstMessages(std::string_view messages, std::uint64_t count) {
  int depth = 0;
  bool in_text = false;
  for (std::size_t at = 0; at < messages.size(); ++at) {
    const char c = messages[at];
    if (in_text && c == '\\') ++at;
    if (c == '"') in_text = !in_text;
    if (in_text) continue;
    depth += c == '[' || c == '{' ? 1 : c == ']' || c == '}' ? -1 : 0;
    if (c == ',' && depth == 0 && --count == 0) return messages.substr(0, at);
  }
  return count == 1 ? std::optional(messages) : std::nullopt;
}

std::optional<std::string> channelOf(std::string_view path) {
  std::string channel;
  if (!path.starts_with(kPath) || path.size() <= kPath.size() + 1 || path[kPath.size()] != '/') return std::nullopt;
  const bool decoded = percentDecode(path.substr(kPath.size() + 1), false, channel);
  return decoded && !channel.starts_with("__ds/") ? std::optional(std::move(channel)) : std::nullopt;
}

std::optional<std::uint64_t> numberIn(std::string_view text) {
  const auto number = parseNumber<std::uint64_t>(text);
  const bool plain = number && *number < std::uint64_t{1} << 53U && std::to_string(*number) == text;
  return plain ? number : std::nullopt;
}

bool has(const ProtocolRequest& request, std::string_view header) {
  return std::ranges::any_of(request.headers,
                             [header](const auto& line) { return sameWithoutCase(line.name, header); });
}

bool closes(const ProtocolRequest& request) { return sameWithoutCase(request.header("Stream-Closed"), "true"); }

}  // namespace sse::durable
