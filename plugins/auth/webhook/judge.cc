#include "auth/webhook/judge.h"

#include <algorithm>

#include "sse/addresses.h"
#include "sse/config.h"
#include "sse/header.h"
#include "sse/url.h"

namespace sse::webhook {
namespace {

constexpr std::size_t kMaxHeaders = 32;

Error wrong(const std::string& key, const std::string& text) { return {Code::InvalidArgument, key + ": " + text}; }

bool isVisible(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
}

Result<Url> readUrl(const std::string& text) {
  if (text.empty()) return wrong("webhook.url", "expected an http or https URL, got none");
  auto url = urlOf(text);
  if (!url.ok()) return wrong("webhook.url", url.error().text);
  if (url->user.empty()) return url;
  return wrong("webhook.url", "expected a URL without a user name or password; use webhook.secret instead");
}

Result<std::vector<std::string>> readHeaders(const std::vector<std::string>& names) {
  std::vector<std::string> headers;
  for (auto name : names) {
    if (!isHttpToken(name)) return wrong("webhook.headers", "expected header names, got \"" + name + "\"");
    name = lowered(name);
    if (std::find(headers.begin(), headers.end(), name) == headers.end()) headers.push_back(std::move(name));
  }
  if (headers.size() > kMaxHeaders) return wrong("webhook.headers", "expected at most 32 names");
  return headers;
}

Result<Endpoint> readEndpoint(const Settings& settings, Host& host) {
  const auto url = readUrl(settings.string("webhook.url"));
  if (!url.ok()) return url.error();
  Endpoint endpoint;
  endpoint.shown = url->shown();
  endpoint.exposed = !url->tls && !isLoopbackHost(url->host);
  auto& question = endpoint.question;
  question.url = settings.string("webhook.url");
  question.method = "POST";
  question.headers = {{"Accept", "application/json"}, {"Content-Type", "application/json"}};
  question.timeout = settings.duration("webhook.timeout");
  question.repeatable = true;
  const std::string secret = settings.string("webhook.secret");
  if (!isVisible(secret)) return wrong("webhook.secret", "expected printable characters without spaces");
  if (!secret.empty()) question.headers.emplace_back("Authorization", "Bearer " + secret);
  const std::string ca_file = settings.string("webhook.ca_file");
  if (!url->tls && ca_file.empty()) return endpoint;
  auto tls = host.tlsClient({.options = "webhook", .ca_file = ca_file});
  if (!tls.ok()) return tls.error();
  if (url->tls) endpoint.tls = std::move(*tls);
  return endpoint;
}

using Verdict = Decision::Verdict;
/// Who is let in without an answer is asked about anew after this.
constexpr auto kLetInFor = std::chrono::minutes(5);

}  // namespace

Result<Config> readConfig(std::string_view settings_json, Host& host) {
  const Settings settings(settings_json);
  auto endpoint = readEndpoint(settings, host);
  if (!endpoint.ok()) return endpoint.error();
  auto headers = readHeaders(settings.list("webhook.headers"));
  if (!headers.ok()) return headers.error();
  Config config;
  config.endpoint = std::move(*endpoint);
  config.headers = std::move(*headers);
  config.connections = static_cast<std::size_t>(settings.integer("webhook.connections"));
  config.queue = static_cast<std::size_t>(settings.integer("webhook.queue"));
  config.cache_entries = static_cast<std::size_t>(settings.integer("webhook.cache_entries"));
  config.max_age = settings.duration("webhook.max_age");
  config.refusal_max_age = settings.duration("webhook.refusal_max_age");
  config.fails_open = settings.string("webhook.on_failure") == "open";
  config.anonymous = settings.boolean("webhook.anonymous");
  return config;
}

Judge::Judge(Config config, Counters& counters)
    : config_(std::move(config)),
      counters_(counters),
      allowed_(config_.cache_entries, counters.allowed_entries),
      refused_(config_.cache_entries, counters.refused_entries) {}

bool Judge::concerns(const AuthRequest& request) const {
  if (request.blank) return false;
  if (!request.token.empty()) return true;
  const auto shown = [&](const HeaderLine& line) {
    const auto is = [&](const std::string& name) { return sameWithoutCase(line.name, name); };
    return !line.value.empty() && std::any_of(config_.headers.begin(), config_.headers.end(), is);
  };
  const bool any_header = std::any_of(request.headers.begin(), request.headers.end(), shown);
  // Credentials of a scheme that the endpoint is not shown: it would take their owner for nobody.
  const bool hidden = !request.authorization.empty() && std::find(config_.headers.begin(), config_.headers.end(),
                                                                  "authorization") == config_.headers.end();
  return !hidden && (any_header || config_.anonymous || goodCertificate(request) != nullptr);
}

std::optional<Decision> Judge::recall(const AuthRequest& request) {
  if (config_.cache_entries == 0) return std::nullopt;
  const auto now = Clock::now();
  const auto credentials = credentialsKey(request, config_.headers);
  auto answer = allowed_.find(credentials, now);
  if (!answer) {
    const auto whole = questionKey(request, credentials);
    answer = allowed_.find(whole, now);
    if (!answer) answer = refused_.find(whole, now);
  }
  if (!answer) return std::nullopt;
  counters_.cache_hits.add();
  const auto* const certificate = goodCertificate(request);
  return counted(
      decide(*answer, request.action, request.channels, !request.token.empty(), std::chrono::system_clock::now()),
      certificate != nullptr ? End(certificate->expires) : std::nullopt);
}

std::optional<Decision> Judge::recall(const Question& question) {
  const auto now = Clock::now();
  auto answer = allowed_.find(question.credentials, now);
  if (!answer) answer = allowed_.find(question.whole, now);
  if (!answer) answer = refused_.find(question.whole, now);
  if (!answer) return std::nullopt;
  counters_.cache_hits.add();
  return judge(*answer, question);
}

void Judge::remember(const Question& question, const std::shared_ptr<const Answer>& answer) {
  auto keep = std::min(answer->keep, answer->good() ? config_.max_age : config_.refusal_max_age);
  if (answer->expires) {
    const auto left = *answer->expires - std::chrono::system_clock::now();
    keep = std::min(keep, std::chrono::duration_cast<Duration>(left));
  }
  if (keep <= Duration(0)) return;
  const auto& key = answer->kind == Answer::Kind::Rights ? question.credentials : question.whole;
  (answer->good() ? allowed_ : refused_).add(key, answer, Clock::now() + keep);
}

Decision Judge::judge(const Answer& answer, const Question& question) {
  const std::vector<std::string_view> channels(question.channels.begin(), question.channels.end());
  return counted(decide(answer, question.action, channels, question.has_token, std::chrono::system_clock::now()),
                 question.certificate_end);
}

Decision Judge::undecided(Action action) {
  if (!config_.fails_open || action == Action::Admin)
    return unavailable("the authorization service is temporarily unavailable");
  counters_.let_in.add();
  return {.verdict = Verdict::Allow, .expires = std::chrono::system_clock::now() + kLetInFor, .anonymous = true};
}

Decision Judge::unavailable(const char* reason) {
  counters_.undecided.add();
  return {.verdict = Verdict::Unavailable, .reason = reason};
}

/// What a certificate opened ends with it.
Decision Judge::counted(Decision decision, End certificate_end) {
  if (certificate_end) decision.expires = std::min(*certificate_end, decision.expires.value_or(*certificate_end));
  (decision.verdict == Verdict::Allow  ? counters_.accepted
   : decision.verdict == Verdict::Deny ? counters_.forbidden
                                       : counters_.unauthorized)
      .add();
  return decision;
}

}  // namespace sse::webhook
