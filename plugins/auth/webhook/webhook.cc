#include "auth/webhook/webhook.h"

#include <algorithm>
#include <limits>
#include <mutex>

#include "sse/cache_budget.h"

namespace sse::webhook {
namespace {

constexpr std::size_t kLargestAnswer = std::size_t{64} << 10U;
/// An endpoint that answers every other question is told of no more often than this.
constexpr auto kQuiet = std::chrono::seconds(10);

}  // namespace

Result<void> Webhook::configure(Host& host, std::string_view settings_json) {
  auto config = readConfig(settings_json, host);
  if (!config.ok()) return config.error();
  host_ = &host;
  configured_ = std::make_unique<Config>(std::move(*config));
  return {};
}

Result<void> Webhook::start() {
  counters_ = std::make_unique<Counters>(host_->metrics());
  {
    const std::unique_lock lock(mutex_);
    alive_ = std::make_shared<bool>(true);
  }
  on_cache_budget_ = host_->bus().subscribe<CacheBudgetChanged>([this](const CacheBudgetChanged& budget) {
    cache_bytes_ = budget.bytes;
    if (const auto current = judge()) current->limitCaches(cache_bytes_);
  });
  const auto config = std::exchange(configured_, nullptr);
  return begin(std::move(*config));
}

Result<void> Webhook::reload(std::string_view settings_json) {
  auto config = readConfig(settings_json, *host_);
  if (!config.ok()) return config.error();
  return begin(std::move(*config));
}

/// What was asked before is answered as it was asked.
Result<void> Webhook::begin(Config config) {
  // How many wait is bounded by `check` already.
  auto client = host_->httpClient({.tls = config.endpoint.tls,
                                   .connections = config.connections,
                                   .waiting = std::numeric_limits<std::size_t>::max(),
                                   .answer_size = kLargestAnswer,
                                   .open = &counters_->connections});
  if (!client.ok()) return client.error();
  warn(config);
  auto next = std::make_shared<Judge>(std::move(config), *counters_);
  next->limitCaches(cache_bytes_);
  auto before = std::exchange(inquiries_, std::make_unique<Inquiries>(*host_, std::move(*client), next, *counters_,
                                                                      [this](const Error* problem) { told(problem); }));
  std::shared_ptr<Judge> last;
  {
    const std::unique_lock lock(mutex_);
    last = std::exchange(judge_, std::move(next));
  }
  if (!before) return {};
  last->retire();
  const auto* raw = before.get();
  auto end = host_->loop().after(last->config().endpoint.question.timeout + Duration(1000), [this, raw] {
    std::erase_if(retired_, [raw](const Retired& each) { return each.inquiries.get() == raw; });
  });
  retired_.push_back({std::move(before), std::move(end)});
  return {};
}

void Webhook::warn(const Config& config) {
  exposed_.clear();
  const auto tell = [&](const char* id, const char* text) {
    host_->log().write(Level::Warning, id, text, {{"url", config.endpoint.shown}});
    exposed_.tell(*host_, {id, text, config.endpoint.shown});
  };
  if (config.fails_open) {
    tell("webhook-fails-open",
         "webhook.on_failure is open, so anyone can publish and subscribe while the endpoint is unavailable");
  }
  if (config.endpoint.exposed) {
    tell("webhook-plain-http",
         "tokens are sent to the endpoint over plain HTTP, so an attacker on the network path could read them and "
         "forge responses; use https");
  }
}

void Webhook::stop() {
  {
    const std::unique_lock lock(mutex_);
    alive_.reset();
  }
  on_cache_budget_.cancel();
  exposed_.clear();
  outage_.clear();
  retired_.clear();
  inquiries_.reset();
  if (const auto last = judge()) last->retire();
}

void Webhook::told(const Error* problem) {
  const std::string text = problem != nullptr ? problem->text : "";
  if (problem_.empty() == text.empty()) return;
  problem_ = text;
  const auto now = host_->loop().now();
  if (problem != nullptr && told_at_ != Clock::time_point{} && now - told_at_ < kQuiet) return;
  if (problem == nullptr && !told_) return;
  told_ = problem != nullptr;
  const auto url = judge()->config().endpoint.shown;
  outage_.clear();
  if (problem == nullptr)
    return host_->log().write(Level::Info, "webhook-back", "the auth webhook is available again", {{"url", url}});
  told_at_ = now;
  const char* what = "the auth webhook is unavailable or returned an invalid response";
  host_->log().write(Level::Warning, "webhook-unavailable", what, {{"url", url}, {"what", text}});
  outage_.tell(*host_, {"webhook-unavailable", std::string(what) + ": " + text, url});
}

std::shared_ptr<Judge> Webhook::judge() const {
  const std::shared_lock lock(mutex_);
  return judge_;
}

Decision Webhook::check(const AuthRequest& request, std::function<void(Decision)> answer) {
  const auto judge = this->judge();
  if (!judge->concerns(request)) return {};
  if (auto known = judge->recall(request)) return std::move(*known);
  if (waiting_->fetch_add(1) >= judge->config().queue) {
    waiting_->fetch_sub(1);
    counters_->overflow.add();
    return judge->unavailable("too many requests are waiting for authorization");
  }
  auto question = makeQuestion(request, judge->config().headers, host_->node().name);
  if (!question.ok()) {
    waiting_->fetch_sub(1);
    return malformed(question.error());
  }
  counters_->waiting.add(1);
  question->answer = [answer = std::move(answer), waiting = waiting_, gauge = &counters_->waiting](Decision decision) {
    waiting->fetch_sub(1);
    gauge->add(-1);
    answer(std::move(decision));
  };
  post(judge, std::make_shared<Question>(std::move(*question)));
  return {.verdict = Decision::Verdict::Later};
}

Decision Webhook::malformed(const Error& problem) {
  const bool large = problem.code == Code::TooLarge;
  (large ? counters_->forbidden : counters_->unauthorized).add();
  return {.verdict = large ? Decision::Verdict::Deny : Decision::Verdict::Unauthorized, .reason = problem.text};
}

void Webhook::post(const std::shared_ptr<Judge>& judge, const std::shared_ptr<Question>& question) {
  std::shared_lock lock(mutex_);
  const std::weak_ptr<bool> alive = alive_;
  lock.unlock();
  host_->loop().post([this, alive, judge, question] {
    if (alive.expired()) return question->answer(judge->unavailable("the node is stopping"));
    inquiries_->ask(std::move(*question));
  });
}

}  // namespace sse::webhook
