#include "presence/hook.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "base/digest.h"
#include "base/utf8.h"
#include "sse/url.h"

namespace sse::presence {
namespace {

constexpr Duration kHookTick{50};
constexpr Duration kFirstPause{250};
constexpr Duration kLongestPause{10'000};
constexpr Duration kListWay{1'000};  ///< time allowed for a newly linked node to receive this node's list
constexpr const char* kFailing = "presence-hook-failing";
constexpr const char* kChangesHelp = "changes for the presence webhook, by outcome";

std::string signatureOf(std::string_view body, std::string_view secret) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string hex;
  for (const unsigned char byte : base::hmac(base::Sha::Sha256, secret, body)) {
    hex.append({kDigits[byte >> 4U], kDigits[byte & 15U]});
  }
  return hex;
}

/// Returns true if the endpoint did not process the request, which is then retried without a time limit. Any other
/// failure may be caused by one of the request's changes, so those changes are dropped after Hook::kTimeout.
bool isOutage(const Result<HttpAnswer>& answer) { return !answer || answer->status == 429 || answer->status > 501; }

}  // namespace

Result<std::unique_ptr<Hook>> Hook::create(Host& host, const Presence& presence, Settings settings) {
  const auto url = urlOf(settings.url);
  if (!url) return invalid("presence.hook.url: " + url.error().text);
  if (!url->user.empty())
    return invalid("presence.hook.url: must not contain a user name; requests are authenticated by their signature");
  if (settings.secret.empty()) return invalid("presence.hook.secret: required when presence.hook.url is set");
  if (settings.key.empty() || base::hasControl(settings.key)) return invalid("presence.hook.key: expected one line");
  if (presence.channels().empty())
    return invalid("presence.hook.url: no channel has presence enabled; set presence.channels");
  HttpClientSettings limits{.connections = 1};
  if (url->tls) {
    const auto tls = host.tlsClient({.options = "presence.hook", .ca_file = settings.ca_file});
    if (!tls) return tls.error();
    limits.tls = *tls;
  }
  auto client = host.httpClient(limits);
  if (!client) return client.error();
  return std::make_unique<Hook>(host, presence, std::move(*client), std::move(settings));
}

Hook::Hook(Host& host, const Presence& presence, std::unique_ptr<HttpClient> client, Settings settings)
    : host_(host),
      presence_(presence),
      client_(std::move(client)),
      settings_(std::move(settings)),
      sent_(host.metrics().counter("sse_presence_hook_changes_total", kChangesHelp, {{"outcome", "sent"}})),
      dropped_(host.metrics().counter("sse_presence_hook_changes_total", kChangesHelp, {{"outcome", "dropped"}})),
      failures_(host.metrics().counter("sse_presence_hook_failures_total",
                                       "presence webhook requests that did not receive a 2xx response")),
      state_(host.bus().subscribe<NodeStateChanged>([this](const NodeStateChanged& message) {
        if (message.state == NodeStateChanged::State::Ready) ready_at_ = now();
      })) {}

void Hook::moved(const Move& move, std::optional<Clock::time_point> known_from) {
  const auto& client = move.client;
  // Compute Change::known_from. A peer that was linked less than kListWay ago may not know of the change. However, a
  // peer that was linked before this node became ready knows of every change that this node does.
  const auto known = std::max(std::min(known_from.value_or(now()), now() - kListWay), ready_at_);
  const auto [place, occupied] = channels_.try_emplace(client.channel);
  auto& channel = place->second;
  move.here ? ++channel.members : --channel.members;
  if (!known_from) return;
  if (occupied) note({"channel_occupied", client.channel, "", true, known});
  if (channel.members <= settings_.max_reported) {
    note({move.here ? "member_added" : "member_removed", client.channel, client.client, move.here, known});
  }
  if (channel.members > 0) return;
  channel.emptied_at = now();
  emptied_.push_back({"channel_vacated", client.channel, "", false, known, now()});
  if (!timer_.active()) timer_ = host_.loop().after(kHookTick, [this] { tick(); });
}

void Hook::lost() { next_ = first_; }

void Hook::note(Change change) {
  change.at = now();
  changes_.push_back(std::move(change));
  if (changes_.size() > kLimit) forgetOld();
  if (!timer_.active()) timer_ = host_.loop().after(kHookTick, [this] { tick(); });
}

void Hook::tick() {
  vacate();
  if (!sending_ && now() >= paused_until_) send();
  forgetOld();
  if (changes_.empty() && emptied_.empty()) return timer_.cancel();
  timer_ = host_.loop().after(kHookTick, [this] { tick(); });
}

void Hook::vacate() {
  for (; !emptied_.empty() && emptied_.front().at + kVacant <= now(); emptied_.pop_front()) {
    const auto found = channels_.find(emptied_.front().channel);
    if (found == channels_.end() || found->second.members > 0 || found->second.emptied_at != emptied_.front().at)
      continue;
    channels_.erase(found);
    note(emptied_.front());
  }
}

void Hook::forgetOld() {
  for (; !changes_.empty(); changes_.pop_front(), next_ = std::max(next_, ++first_)) {
    const bool due = isDue(changes_.front());
    if (changes_.size() <= kLimit && (due || changes_.front().at + kMemory > now())) return;
    if (!due) continue;
    dropped_.add();
    if (!failing_since_)
      host_.bus().publish(
          Warned{kFailing, "presence.hook.url is responding too slowly, so presence changes are being dropped", ""});
  }
}

/// Returns true if this node must send `change`. After a node with a lower tag has joined, both nodes send for a while.
/// A change that no longer matches the current state is then skipped, because it could arrive after the other node's
/// newer change.
bool Hook::isDue(const Change& change) const {
  if (change.done || presence_.hasSenior(change.known_from)) return false;
  if (!presence_.hasSenior(now())) return true;
  const bool here =
      change.user.empty() ? channels_.contains(change.channel) : presence_.roster().has({change.channel, change.user});
  return here == change.here;
}

void Hook::send() {
  // Use the time of this attempt, because receivers reject requests that are too old.
  nlohmann::json body{{"time_ms", base::unixMilliseconds()}, {"events", nlohmann::json::array()}};
  std::vector<std::uint64_t> numbers;
  for (auto number = next_; number < first_ + changes_.size() && numbers.size() < kBatch; ++number) {
    const auto& change = changes_[number - first_];
    if (!isDue(change)) {
      next_ += numbers.empty() ? 1 : 0;
      continue;
    }
    numbers.push_back(number);
    auto& event = body["events"].emplace_back(nlohmann::json{{"name", change.name}, {"channel", change.channel}});
    if (!change.user.empty()) event["user_id"] = change.user;
  }
  if (numbers.empty()) {
    failing_since_.reset();
    return warnings_.clear();
  }
  const auto text = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  const HttpHeaders headers{{"Content-Type", "application/json"},
                            {"X-Pusher-Key", settings_.key},
                            {"X-Pusher-Signature", signatureOf(text, settings_.secret)}};
  sending_ = true;
  client_->send({settings_.url, "POST", headers, text, settings_.timeout, true},
                [this, numbers](const Result<HttpAnswer>& answer) { answered(answer, numbers); });
}

void Hook::answered(const Result<HttpAnswer>& answer, const std::vector<std::uint64_t>& numbers) {
  sending_ = false;
  const bool taken = answer && answer->status / 100 == 2;
  if (!taken) {
    failures_.add();
    const auto text =
        "presence.hook.url: " + (answer ? "expected 2xx, got " + std::to_string(answer->status) : answer.error().text);
    if (!failing_since_) host_.log().write(Level::Warning, kFailing, text + "; retrying");
    warnings_.tell(host_, {kFailing, text, ""});
    pause_ = failing_since_ ? std::min(pause_ * 2, kLongestPause) : kFirstPause;
    paused_until_ = now() + pause_;
    if (!failing_since_ || isOutage(answer)) failing_since_ = now();
    if (now() < *failing_since_ + kTimeout) return;
    host_.log().write(Level::Error, "presence-hook-dropped",
                      "dropped presence changes after repeated failures: " + text,
                      {{"changes", std::to_string(numbers.size())}});
  }
  (taken ? sent_ : dropped_).add(numbers.size());
  for (const auto number : numbers) {
    if (number >= first_) changes_[number - first_].done = true;
  }
  failing_since_.reset();
  if (!taken) return;
  warnings_.clear();
  send();
}

}  // namespace sse::presence
