#include "transport/nats/jetstream.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <openssl/evp.h>
#include <optional>
#include <random>
#include <utility>

#include <nlohmann/json.hpp>

#include "sse/base64.h"

namespace sse::nats {
namespace {

using Json = nlohmann::json;

constexpr std::int64_t kKeyLife = 120'000'000'000;  ///< how long an Idempotency-Key is remembered, in ns
constexpr std::int64_t kNanoseconds = 1'000'000;    ///< nanoseconds per millisecond
/// A replica counts as reachable if it was active within this many nanoseconds. Servers exchange heartbeats every
/// second, and elect a new leader after 4 s.
constexpr std::int64_t kRecent = 2'500'000'000;

/// Error numbers of JetStream.
enum : int {
  kNoMessage = 10037,
  kNoStream = 10059,
  kTooLarge = 10054,
  kHeadersTooLarge = 10097,
  kNameInUse = 10058,
  kWrongLastId = 10070,
  kWrongLastNumber = 10071,
  kWrongLastNumberInFlight = 10164,
  kNoCluster = 10074,
  kStoreFailed = 10077,
  kAccountIsFull = 10002,
  kServerIsFull = 10023,
  kStorageIsFull = 10047,
  kMaxBytesRequired = 10113,
};

/// Temporary storage errors of a server that is restarting or taking a snapshot.
constexpr std::string_view kPassing[] = {"store is closed", "snapshot in progress"};

/// `no_stream` is the code to report if the server does not have the stream.
Error errorOf(const Json& error, Code no_stream = Code::NotFound) {
  const auto text = error.value("description", std::string("an error without a description"));
  switch (error.value("err_code", 0)) {
    case kNoMessage: return {Code::NotFound, text};
    case kNoStream: return {no_stream, text};
    case kHeadersTooLarge:
    case kTooLarge: return {Code::TooLarge, text};
    case kWrongLastId:
    case kWrongLastNumber:
    case kWrongLastNumberInFlight:
    case kNameInUse: return {Code::Conflict, text};
    case kMaxBytesRequired: return {Code::InvalidArgument, text};
    case kNoCluster: return {Code::Unsupported, text};
    case kStoreFailed: return {std::ranges::count(kPassing, text) > 0 ? Code::Unavailable : Code::LimitReached, text};
    case kAccountIsFull:
    case kServerIsFull:
    case kStorageIsFull: return {Code::LimitReached, text};
    default: return {Code::Unavailable, text};
  }
}

/// Returns the JSON of a response, or the error that the response reports.
Result<Json> read(const Message& answer, Code no_stream = Code::NotFound) {
  if (answer.status() == "503") return Error{Code::Unavailable, "no server responds for JetStream or for the stream"};
  auto json = Json::parse(answer.data(), nullptr, false);
  if (!json.is_object()) return Error{Code::Unavailable, "expected a JSON response from JetStream, got something else"};
  if (const auto error = json.find("error"); error != json.end() && error->is_object())
    return errorOf(*error, no_stream);
  return json;
}

/// Applies `what` to the JSON of a response. Exceptions caused by missing or malformed fields are returned as errors.
template <typename Read>
auto reading(const Message& answer, Read what, Code no_stream = Code::NotFound) -> Result<decltype(what(Json()))> {
  auto json = read(answer, no_stream);
  if (!json) return json.error();
  try {
    return what(*json);
  } catch (const Json::exception& problem) {
    return Error{Code::Unavailable, std::string("invalid JetStream response: ") + problem.what()};
  }
}

constexpr std::string_view kTagDigits = "0123456789abcdefghijklmnopqrstuv";

/// Hashes `text` into an epoch of eight characters.
Tag tagOf(const std::string& text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  EVP_Digest(text.data(), text.size(), digest.data(), nullptr, EVP_sha256(), nullptr);
  Tag tag{};
  for (std::size_t i = 0; i < tag.size(); ++i) tag[i] = kTagDigits[digest[i] % kTagDigits.size()];
  return tag;
}

/// Parses a header block into `message`. `text` is the line "NATS/1.0", followed by `name: value` lines.
void setHeaders(Message& message, std::string_view text) {
  for (;;) {
    text.remove_prefix(std::min(text.size(), text.find("\r\n") + 2));
    const auto colon = text.find(':');
    const auto end = text.find("\r\n");
    if (end == std::string_view::npos || colon >= end) return;
    const auto value = text.substr(colon + 1, end - colon - 1);
    message.set(std::string(text.substr(0, colon)).c_str(), std::string(value.substr(value.starts_with(' ') ? 1 : 0)));
  }
}

/// A parsed stream description, which ends with a counter and the epoch, as in `log 2 0a1b2c3d`. An operator who
/// restores a backup writes only `log 2`.
struct Description {
  std::string own;  ///< the text before `log`
  unsigned count = 0;
  std::optional<Tag> tag;

  explicit Description(const Json& config) : own(config.value("description", std::string())) {
    const auto place = own.rfind("log ");
    if (place == std::string::npos) return;
    const char* const end = own.data() + own.size();
    const auto read = std::from_chars(own.data() + place + 4, end, count);
    const std::string_view rest(read.ptr, static_cast<std::size_t>(end - read.ptr));
    const bool tagged = rest.size() == 1 + Tag().size() && rest.front() == ' ' &&
                        rest.find_first_not_of(kTagDigits, 1) == std::string_view::npos;
    if (read.ec != std::errc() || (!rest.empty() && !tagged)) {
      count = 0;
      return;
    }
    if (tagged) std::copy(rest.begin() + 1, rest.end(), tag.emplace().begin());
    own.resize(place);
  }

  [[nodiscard]] std::string text() const {
    const std::string gap = own.empty() || own.ends_with(' ') ? "" : ", ";
    return own + gap + "log " + std::to_string(count) + " " + std::string(sse::text(*tag));
  }
};

/// Whether the stream has a leader that has recently heard from a majority of its replicas.
bool isLed(const Json& stream) {
  const auto cluster = stream.value("cluster", Json::object());
  const auto others = cluster.value("replicas", Json::array());
  const auto heard =
      std::ranges::count_if(others, [](const Json& each) { return each.value("active", std::int64_t{0}) < kRecent; });
  return others.empty() || (!cluster.value("leader", std::string()).empty() && heard * 2 >= std::ssize(others));
}

}  // namespace

Result<StreamState> readStream(const Message& answer) {
  return reading(answer, [](const Json& json) {
    const auto& config = json.at("config");
    const auto& state = json.at("state");
    const auto tag = Description(config).tag;
    const auto unnamed = json.at("created").dump() + config.dump() + state.at("last_seq").dump();
    const auto messages = std::max<std::uint64_t>(state.value("messages", std::uint64_t{0}), 1);
    return StreamState{
        tag ? *tag : tagOf(unnamed),
        tag.has_value(),
        state.at("first_seq").get<std::uint64_t>(),
        state.at("last_seq").get<std::uint64_t>(),
        config.value("num_replicas", 1) > 1,
        isLed(json),
        config.dump(),
        state.value("bytes", std::uint64_t{0}) / messages,
        state.value("bytes", std::uint64_t{0}),
        static_cast<std::uint64_t>(std::max<std::int64_t>(config.value("max_bytes", std::int64_t{0}), 0)),
        json.at("created").dump()};
  });
}

Result<void> readOutcome(const Message& answer) {
  const auto json = read(answer);
  if (!json) return json.error();
  return {};
}

std::string newStream(const StreamConfig& settings, unsigned replicas) {
  const auto max_age = settings.max_age.count() * kNanoseconds;
  std::random_device random;
  Description description{Json::object()};
  description.count = 1;
  description.tag = tagOf(std::to_string(random()) + std::to_string(random()));
  return Json{{"name", settings.nameAtServer()},
              {"description", description.text()},
              {"subjects", {settings.name + ".>"}},
              {"retention", "limits"},
              {"discard", "old"},
              {"storage", "file"},
              {"num_replicas", replicas},
              {"max_age", max_age},
              {"max_bytes", settings.max_bytes},
              {"max_msgs", -1},
              {"max_msgs_per_subject", -1},
              {"max_msg_size", -1},
              {"max_consumers", -1},
              {"duplicate_window", std::min(kKeyLife, max_age)},
              {"allow_rollup_hdrs", true}}
      .dump();
}

std::vector<std::string> differences(const StreamState& stream, const StreamConfig& settings) {
  const auto is = Json::parse(stream.config);
  const auto wanted = Json::parse(newStream(settings, 1));
  std::vector<std::string> found;
  for (const auto* key : {"subjects", "retention", "discard", "storage", "max_age", "max_bytes", "max_msgs",
                          "max_msgs_per_subject", "max_msg_size", "allow_rollup_hdrs"}) {
    const auto value = is.value(key, Json());
    if (value != wanted.at(key)) {
      found.push_back(std::string(key) + ": expected " + wanted.at(key).dump() + ", got " + value.dump());
    }
  }
  const auto* const window = "duplicate_window";
  if (is.value(window, std::int64_t{0}) < wanted.at(window))
    found.push_back(std::string(window) + ": expected at least " + wanted.at(window).dump() + ", got less");
  return found;
}

std::string renamed(const StreamState& stream, const Tag& newest) {
  auto config = Json::parse(stream.config);
  Description description(config);
  if (description.tag) {
    description.tag = tagOf(std::string(text(newest)));
    ++description.count;
  } else {
    description.tag = stream.log;
    description.count = std::max(description.count, 1U);
  }
  config["description"] = description.text();
  return config.dump();
}

std::string newValueStream(const std::string& name, unsigned replicas, std::uint64_t max_bytes) {
  Json config{{"name", name},     {"subjects", {name + ".>"}}, {"retention", "limits"},
              {"discard", "new"}, {"storage", "file"},         {"num_replicas", replicas},
              {"max_age", 0},     {"max_msgs_per_subject", 1}, {"duplicate_window", 1000 * kNanoseconds}};
  if (max_bytes > 0) config["max_bytes"] = max_bytes;
  return config.dump();
}

std::string resized(const StreamState& stream, std::uint64_t max_bytes) {
  auto config = Json::parse(stream.config);
  config["max_bytes"] = max_bytes;
  return config.dump();
}

Result<void> checkValueStream(const StreamState& stream) {
  if (!stream.led) return Error{Code::Unavailable, "the values stream has no leader"};
  const auto is = Json::parse(stream.config);
  const auto wanted = Json::parse(newValueStream(is.value("name", ""), 1, 0));
  for (const std::string key : {"subjects", "retention", "discard", "max_age", "max_msgs_per_subject"}) {
    const auto value = is.value(key, Json());
    if (value == wanted.at(key)) continue;
    return invalid("the values stream: " + key + ": expected " + wanted.at(key).dump() + ", got " + value.dump());
  }
  return {};
}

std::string purgeBefore(std::uint64_t number) { return Json{{"seq", number}}.dump(); }

std::string newConsumer(const std::string& stream, const std::string& subject, std::uint64_t first) {
  const Json config{{"deliver_subject", subject},
                    {"deliver_policy", "by_start_sequence"},
                    {"opt_start_seq", first},
                    {"ack_policy", "none"},
                    {"max_deliver", 1},
                    {"flow_control", true},
                    {"idle_heartbeat", 1'000'000'000},
                    {"mem_storage", true},
                    {"num_replicas", 1}};
  return Json{{"stream_name", stream}, {"config", config}}.dump();
}

std::string newPage(const std::string& stream, const std::string& filter, const std::string& subject,
                    std::uint64_t first, std::size_t most) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  const Json config{{"deliver_subject", subject}, {"deliver_policy", "by_start_sequence"},
                    {"opt_start_seq", first},     {"filter_subject", filter},
                    {"ack_policy", "explicit"},   {"ack_wait", 60 * kSecond},
                    {"max_ack_pending", most},    {"flow_control", true},
                    {"idle_heartbeat", kSecond},  {"inactive_threshold", kSecond},
                    {"mem_storage", true},        {"num_replicas", 1}};
  return Json{{"stream_name", stream}, {"config", config}}.dump();
}

Result<std::uint64_t> readPending(const Message& answer) {
  return reading(answer, [](const Json& json) { return json.value("num_pending", std::uint64_t{0}); });
}

Acknowledgement readAcknowledgement(const Message& answer) {
  const auto outcome = reading(answer, [](const Json& json) {
    return Acknowledgement{json.at("seq").get<std::uint64_t>(), json.value("duplicate", false)};
  });
  return outcome ? *outcome : Acknowledgement{.problem = outcome.error()};
}

/// The subject is `$JS.ACK.<stream>.<consumer>.<deliveries>.<number>.<sent>.<time>.<pending>`. Since NATS 2.11, two
/// more tokens may precede the stream.
std::optional<Place> placeOf(std::string_view reply) {
  if (!reply.starts_with("$JS.ACK.")) return std::nullopt;
  std::array<std::string_view, 16> parts;
  std::size_t count = 0;
  for (; count < parts.size() && !reply.empty(); ++count) {
    const auto end = std::min(reply.find('.'), reply.size());
    parts[count] = reply.substr(0, end);
    reply.remove_prefix(std::min(reply.size(), end + 1));
  }
  if (count != 9 && count < 11) return std::nullopt;
  const std::size_t first = count == 9 ? 5 : 7;
  const auto number = [&](std::size_t index) {
    std::uint64_t value = 0;
    std::from_chars(parts[index].data(), parts[index].data() + parts[index].size(), value);
    return value;
  };
  return Place{number(first), number(first + 1), number(first + 2), number(first + 3)};
}

std::string nextOf(const std::string& subject, std::uint64_t number) {
  return Json{{"seq", number}, {"next_by_subj", subject}}.dump();
}

std::string newestOf(const std::string& subject) { return Json{{"last_by_subj", subject}}.dump(); }

std::string messageAt(std::uint64_t number) { return Json{{"seq", number}}.dump(); }

Result<Found> readFound(const Message& answer) {
  const auto parse = [](const Json& json) {
    const auto& found = json.at("message");
    Message message(found.at("subject").get<std::string>(), "", base64::decode(found.value("data", std::string())));
    setHeaders(message, base64::decode(found.value("hdrs", std::string())));
    return Found{found.at("seq").get<std::uint64_t>(), std::move(message)};
  };
  // Report a missing stream as Unavailable instead of NotFound, because a server that has not loaded the stream cannot
  // know whether the message exists.
  return reading(answer, parse, Code::Unavailable);
}

}  // namespace sse::nats
