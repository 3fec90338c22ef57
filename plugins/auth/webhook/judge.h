#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/webhook/answer.h"
#include "auth/webhook/answer_cache.h"
#include "auth/webhook/question.h"
#include "sse/host.h"
#include "sse/metrics.h"

namespace sse::webhook {

/// Where the endpoint is and how it is asked.
struct Endpoint {
  HttpRequest question;                  ///< all of it but the body. Holds the secret
  std::string shown;                     ///< its URL without the query: for logs
  bool exposed = false;                  ///< plain http to another machine
  std::shared_ptr<const TlsClient> tls;  ///< nullptr: plain http
};

/// All settings of the plugin.
struct Config {
  Endpoint endpoint;
  std::vector<std::string> headers;  ///< in lower case, each once
  std::size_t connections = 0;
  std::size_t queue = 0;
  std::size_t cache_entries = 0;
  Duration max_age{};
  Duration refusal_max_age{};
  bool fails_open = false;
  bool anonymous = true;  ///< requests without credentials are asked about, too
};

/// From the settings as the node hands them over. The error names the key. Reads the file of authorities.
Result<Config> readConfig(std::string_view settings_json, Host& host);

/// Metric cells of the plugin. [any]
struct Counters {
  explicit Counters(Metrics& metrics) : metrics(metrics) {}

  Metrics& metrics;
  Counter& accepted = metrics.counter("sse_webhook_accepted_total", "client requests that the auth webhook allowed");
  Counter& unauthorized = refused("unauthorized");
  Counter& forbidden = refused("forbidden");
  Counter& undecided = metrics.counter("sse_webhook_undecided_total",
                                       "client requests rejected temporarily because the webhook did not respond");
  Counter& let_in =
      metrics.counter("sse_webhook_let_in_total",
                      "client requests allowed without a webhook response, because webhook.on_failure is open");
  Counter& cache_hits =
      metrics.counter("sse_webhook_cache_hits_total", "client requests decided by a cached webhook response");
  Counter& shared = metrics.counter("sse_webhook_shared_total",
                                    "client requests that waited for an identical webhook call already in progress");
  Counter& overflow = metrics.counter("sse_webhook_overflow_total",
                                      "client requests rejected temporarily because webhook.queue was full");
  Counter& questions = metrics.counter("sse_webhook_questions_total", "calls to the webhook");
  Counter& timeouts = failed("timeout");
  Counter& unreachable = failed("connection");
  Counter& nonsense = failed("answer");
  Gauge& waiting = metrics.gauge("sse_webhook_waiting", "client requests waiting for a webhook response");
  Gauge& connections = metrics.gauge("sse_webhook_connections", "open connections to the webhook endpoint");
  Gauge& allowed_entries = remembered("allowed");
  Gauge& refused_entries = remembered("refused");
  Histogram& seconds = metrics.histogram("sse_webhook_question_seconds", "duration of webhook calls");

 private:
  Counter& refused(const char* reason) {
    return metrics.counter("sse_webhook_refused_total", "client requests that the auth webhook denied",
                           {{"reason", reason}});
  }
  Counter& failed(const char* reason) {
    return metrics.counter("sse_webhook_failures_total", "webhook calls without a usable response",
                           {{"reason", reason}});
  }
  Gauge& remembered(const char* outcome) {
    return metrics.gauge("sse_webhook_cache_entries", "webhook responses in the cache", {{"outcome", outcome}});
  }
};

/// What one configuration knows and how it decides: settings, remembered answers, what a failure means. Shared by loops
/// and control thread; a reload makes another, which knows nothing yet. Refusals have a cache of their own, so that who
/// sends bad tokens pushes out no good ones. [any]
class Judge {
 public:
  Judge(Config config, Counters& counters);

  [[nodiscard]] const Config& config() const { return config_; }

  /// Whether the endpoint is to be asked about this request, and not another plugin.
  [[nodiscard]] bool concerns(const AuthRequest& request) const;
  /// The decision by a remembered answer; nothing where there is none.
  std::optional<Decision> recall(const AuthRequest& request);
  std::optional<Decision> recall(const Question& question);
  /// Remembers what the endpoint said, for as long as it allows.
  void remember(const Question& question, const std::shared_ptr<const Answer>& answer);
  /// Limits the memory of each of the two caches.
  void limitCaches(std::size_t bytes) {
    allowed_.limitBytes(bytes);
    refused_.limitBytes(bytes);
  }
  /// Forgets all answers for good: another configuration counts now.
  void retire() {
    allowed_.close();
    refused_.close();
  }
  /// The decision by an answer that has just come.
  Decision judge(const Answer& answer, const Question& question);
  /// The decision where there is no answer.
  Decision undecided(Action action);
  /// The same where that is our own doing, which never lets anybody in.
  Decision unavailable(const char* reason);

 private:
  using End = std::optional<std::chrono::system_clock::time_point>;

  Decision counted(Decision decision, End certificate_end);

  const Config config_;
  Counters& counters_;
  AnswerCache allowed_;
  AnswerCache refused_;
};

}  // namespace sse::webhook
