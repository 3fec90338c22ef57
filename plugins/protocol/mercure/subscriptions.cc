#include "protocol/mercure/subscriptions.h"

#include <algorithm>
#include <array>
#include <openssl/evp.h>
#include <random>
#include <utility>

#include <nlohmann/json.hpp>

#include "protocol/mercure/topic.h"

namespace sse::mercure {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kMaxAbout = 8192;  ///< size limit of PresentClient::about, in bytes

/// Everything but letters, digits and -._~ becomes a percent escape.
std::string escaped(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  constexpr std::string_view kPlain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (kPlain.find(c) != std::string_view::npos) {
      out += c;
    } else {
      out += {'%', kDigits[byte / 16], kDigits[byte % 16]};
    }
  }
  return out;
}

std::string pathOf(const PresentClient& subscription) {
  return subscription.channel + "/" + escaped(subscription.client);
}

Json jsonOf(const PresentClient& subscription, bool active) {
  auto json = Json::parse(subscription.about, nullptr, false);
  if (!json.is_object()) json = Json::object();
  json["id"] = pathOf(subscription);
  json["type"] = "subscription";
  json["subscriber"] = subscription.client;
  json["active"] = active;
  return json;
}

/// Longer path segments are replaced with digests. A subscriber ID is below this limit, and a path whose segments are
/// all within it fits into a channel name.
constexpr std::size_t kLongestText = 100;

/// Returns a short replacement for a long segment. The hash is cryptographic, so that clients that choose their own
/// topics cannot find two with the same digest.
std::string digestOf(std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> bytes{};
  EVP_Digest(text.data(), text.size(), bytes.data(), nullptr, EVP_sha256(), nullptr);
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string digest = "~";
  for (std::size_t i = 0; i < 20; ++i) digest += {kDigits[bytes.at(i) / 16], kDigits[bytes.at(i) % 16]};
  return digest;
}

}  // namespace

std::string newSubscriber() {
  constexpr std::string_view kDigits = "0123456789abcdef";
  thread_local std::mt19937_64 random{std::random_device{}()};
  std::string id = "urn:uuid:xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx";
  for (char& c : id) {
    if (c == 'x') c = kDigits[random() % 16];
    if (c == 'y') c = kDigits[8 + random() % 4];
  }
  return id;
}

PresentClient subscriptionOf(const Matcher& matcher, const std::string& subscriber, std::string_view payload) {
  Json about = Json::object();
  if (matcher.type.empty()) {
    about["topic"] = matcher.text;
  } else {
    about["match_type"] = matcher.type;
    about["match"] = matcher.text;
  }
  const auto text_of = [&about] { return about.dump(-1, ' ', false, Json::error_handler_t::replace); };
  auto text = text_of();
  if (!payload.empty()) {
    about["payload"] = Json::parse(payload, nullptr, false);
    if (auto whole = text_of(); whole.size() <= kMaxAbout) text = std::move(whole);
  }
  std::string channel(kSubscriptions);
  if (!matcher.type.empty()) channel.append(1, '/').append(matcher.type);
  channel.append(1, '/').append(escaped(matcher.text));
  return {std::move(channel), subscriber, 0, std::move(text)};
}

Publication updateOf(const PresentClient& subscription, bool active) {
  Publication update;
  update.channels.push_back(channelOf(pathOf(subscription)));
  update.event = "mercure";
  update.data = jsonOf(subscription, active).dump(-1, ' ', false, Json::error_handler_t::replace);
  update.restricted = true;
  return update;
}

std::string_view collectionOf(std::string_view path) {
  const auto rest = path.substr(kSubscriptions.size());
  if (rest.empty()) return kSubscriptions;
  const bool typed = rest.starts_with("/exact/") || rest.starts_with("/urlpattern/");
  const auto match = typed ? rest.find('/', 1) + 1 : 1;
  return path.substr(0, kSubscriptions.size() + std::min(rest.find('/', match), rest.size()));
}

std::optional<std::string> documentOf(std::string_view path, const std::vector<PresentClient>& known) {
  const auto collection = collectionOf(path);
  auto list = Json::array();
  for (const auto& subscription : known) {
    if (collection != kSubscriptions && subscription.channel != collection) continue;
    auto json = jsonOf(subscription, true);
    if (collection != path && json["id"] == path) return json.dump();
    list.push_back(std::move(json));
  }
  if (collection != path) return std::nullopt;
  return Json{{"id", path}, {"type", "subscriptions"}, {"subscriptions", std::move(list)}}.dump();
}

std::string channelOf(std::string_view topic) {
  return topic.size() > kLongestTopic ? withDigests(topic) : std::string(topic);
}

std::string withDigests(std::string_view pattern) {
  constexpr std::string_view kEscaped = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~%";
  if (!pattern.starts_with(kSubscriptions)) return std::string(pattern);
  std::string out;
  while (!pattern.empty()) {
    const auto text = pattern.substr(0, pattern.find_first_not_of(kEscaped));
    out += text.size() > kLongestText ? digestOf(text) : text;
    pattern.remove_prefix(text.size());
    out += pattern.substr(0, 1);
    pattern.remove_prefix(std::min<std::size_t>(1, pattern.size()));
  }
  return out;
}

}  // namespace sse::mercure
