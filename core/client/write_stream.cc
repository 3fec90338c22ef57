#include "client/write_stream.h"

#include <Poco/URI.h>
#include <Poco/UUIDGenerator.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <set>
#include <span>
#include <thread>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "client/answer.h"
#include "client/backlog.h"
#include "client/call.h"
#include "client/child.h"
#include "client/connector.h"
#include "sse/units.h"

namespace sse::client {
namespace {

namespace net = Poco::Net;
using namespace std::chrono_literals;
using Flags = std::map<std::string, std::string>;

constexpr std::array kStreamFlags{"stream", "format",          "new",     "no-end", "writer-timeout",
                                  "ttl",    "idempotency-key", "fallback"};
constexpr std::size_t kPiece = 65536;
/// After sending at most this many bytes, the writer asks the node how much of the body it has stored.
constexpr std::uint64_t kAskEvery = std::uint64_t{1} << 20U;
/// Reading the input pauses while this many bytes have not been confirmed as stored.
constexpr std::uint64_t kMaxUnconfirmed = std::uint64_t{32} << 20U;
constexpr Duration kTick = 100ms;
constexpr Duration kShortestRound = 250ms;

/// Returns true if the HTTP status indicates a temporary failure.
bool passes(int status) { return status == 408 || status == 429 || status == 499 || (status >= 502 && status <= 504); }

std::optional<std::uint64_t> offsetOf(const HttpAnswer& answer) {
  return parseNumber<std::uint64_t>(answer.header("Upload-Offset"));
}

/// Returns a string member of the JSON response, or an empty string if there is none.
std::string memberOf(const HttpAnswer& answer, const char* name) {
  const auto body = nlohmann::json::parse(answer.body, nullptr, false);
  return body.contains(name) && body[name].is_string() ? body[name].get<std::string>() : "";
}

std::string refusalOf(const HttpAnswer& answer) {
  if (const auto ended = memberOf(answer, "ended"); !ended.empty()) return "the channel has ended: " + ended;
  const net::HTTPResponse head(static_cast<net::HTTPResponse::HTTPStatus>(answer.status));
  return problemText(head, answer.body) + (answer.status == 405 ? "; the node may be too old to support --stream" : "");
}

/// Waits until one of `fds` is ready, for at most kTick.
void awaitAny(std::span<pollfd> fds) { ::poll(fds.data(), fds.size(), static_cast<int>(kTick.count())); }

/// Cycles through all addresses of all nodes. Host names are resolved again in each round.
class NodeRing {
 public:
  /// `patience` is the timeout for connecting, including the handshake.
  NodeRing(const StreamCommand& command, Duration patience) : timeout_(patience) {
    for (const auto& url : command.nodes) nodes_.emplace_back(url, command.access);
  }

  [[nodiscard]] const Connector& node() const { return nodes_[at_]; }

  /// Starts connecting to the current address. Fails if the node's host name cannot be resolved.
  Result<std::unique_ptr<Call>> dial() {
    auto target = node().target();
    target.timeout = timeout_;
    if (addresses_.empty()) {
      auto found = target.names(target.host);
      if (!found) return found.error();
      addresses_ = *std::move(found);
    }
    return std::make_unique<Call>(target, addresses_.front());
  }

  /// Moves to the next address. Returns true if it has wrapped around to the first node.
  bool advance() {
    if (!addresses_.empty()) addresses_.erase(addresses_.begin());
    if (!addresses_.empty()) return false;
    at_ = (at_ + 1) % nodes_.size();
    return at_ == 0;
  }

 private:
  const Duration timeout_;
  std::vector<Connector> nodes_;
  std::size_t at_ = 0;
  std::vector<std::string> addresses_;  ///< remaining addresses of `node()`, starting with the current one
};

/// Executes the command. While the PUT is in progress, it sends a HEAD request to the same address every `beat_`. The
/// response reports which bytes no longer need buffering. If none arrives within `beat_`, the node is considered hung,
/// which the PUT alone could not detect.
class StreamWriter {
 public:
  /// `child` is the program that writes to `input`, or null if there is none.
  StreamWriter(const StreamCommand& command, int input, Child* child, std::ostream& err,
               const std::function<bool()>& stopped)
      : command_(command),
        input_(input),
        child_(child),
        err_(err),
        stopped_(stopped),
        beat_(std::clamp<Duration>(command.writer_timeout / 4, 1s, 10s)),
        timeout_(3 * command.writer_timeout),
        ring_(command, beat_) {}

  /// Returns the last event ID once the whole body is stored.
  Result<std::string> run() {
    while (true) {
      const auto answer = put();
      if (answer && answer->status == 200) return memberOf(*answer, "id");
      if (!unreadable_.empty()) return endAs("stopped", "standard input: " + unreadable_);
      if (stopped_()) return endAs("stopped", "interrupted");
      if (isOverWithFailure())
        return endAs("lost", "the command has failed with status " + std::to_string(exit_status_));
      const bool is_bad_body = answer && (answer->status == 400 || answer->status == 413) && offsetOf(*answer);
      if (is_bad_body) return endAs("lost", refusalOf(*answer));
      if (const auto again = answer ? afterRefusal(*answer) : afterBreak(answer.error()); !again) return again.error();
    }
  }

 private:
  /// Sends the body from the confirmed offset, until the node responds or the connection fails.
  Result<HttpAnswer> put() {
    if (const auto begun = begin(); !begun) return begun.error();
    while (!stopped_() && unreadable_.empty() && !isOverWithFailure()) {
      noteEndOfInput();
      feed();
      auto answer = put_->step();
      if (!answer) return answer.error();
      if (*answer) return **answer;
      if (const auto alive = watch(); !alive) return alive.error();
      if (!put_->flushed() || !hasUnsent()) await();
    }
    return Error{Code::Unavailable, "stopped"};
  }

  Result<void> begin() {
    head_.reset();
    auto call = ring_.dial();
    if (!call) return call.error();
    put_ = std::move(*call);
    from_ = sent_ = sent_when_asked_ = backlog_.confirmed();
    closed_ = asking_ = false;
    begun_at_ = asked_at_ = Clock::now();
    auto head = request(net::HTTPRequest::HTTP_PUT, command_.query);
    head.setContentType(command_.content_type);
    head.setChunkedTransferEncoding(true);
    head.setKeepAlive(false);  // otherwise Go proxies delay an early response until the body ends
    if (from_ > 0) head.set("Upload-Offset", std::to_string(from_));
    put_->ask(head);
    return {};
  }

  [[nodiscard]] net::HTTPRequest request(const std::string& method, const std::string& query) const {
    const auto& target = ring_.node().url().target;
    auto made = ring_.node().request(method, query.empty() ? target : withQuery(target, query));
    if (method != net::HTTPRequest::HTTP_POST) made.set("Idempotency-Key", command_.key);
    return made;
  }

  [[nodiscard]] bool hasUnsent() const { return sent_ < backlog_.end() || (backlog_.finished() && !closed_); }
  [[nodiscard]] bool takesInput() const {
    return !input_ended_ && backlog_.end() - backlog_.confirmed() < kMaxUnconfirmed;
  }

  /// If a program produces the input, the body is complete only when the program exits with status 0.
  void noteEndOfInput() {
    if (!input_ended_ || backlog_.finished() || exit_status_ != 0) return;
    const auto status = child_ != nullptr ? child_->status() : 0;
    if (status == 0) backlog_.finish();
    exit_status_ = status.value_or(0);
    moved_at_ = Clock::now();
  }

  /// Returns true once the program has failed and its last output, which is the most informative, has been stored. The
  /// wait ends after a second without progress, because an incomplete line is never stored.
  [[nodiscard]] bool isOverWithFailure() const {
    if (exit_status_ == 0 || heard_at_ <= begun_at_) return false;
    return backlog_.confirmed() == backlog_.end() || heard_at_ - std::max(moved_at_, begun_at_) >= 1s;
  }

  void feed() {
    if (!put_->flushed() || !hasUnsent()) return;
    const auto piece = backlog_.from(sent_).substr(0, kPiece);
    put_->sendChunk(piece);
    sent_ += piece.size();
    closed_ = piece.empty();
  }

  void await() {
    std::array fds{pollfd{takesInput() ? input_ : -1, POLLIN, 0}, put_->wait(),
                   asking_ ? head_->wait() : pollfd{-1, 0, 0}};
    awaitAny(fds);
    if (fds[0].revents == 0) return;
    piece_.resize(kPiece);
    const auto got = ::read(input_, piece_.data(), piece_.size());
    if (got < 0 && errno != EINTR && errno != EAGAIN) unreadable_ = std::strerror(errno);
    if (got > 0) backlog_.append({piece_.data(), static_cast<std::size_t>(got)});
    if (got == 0) input_ended_ = true;
    moved_at_ = Clock::now();
  }

  /// Sends HEAD requests and handles their responses. An error means that the PUT must be abandoned.
  Result<void> watch() {
    const auto now = Clock::now();
    if (!takesInput() && now - std::max(moved_at_, begun_at_) > timeout_) {
      return Error{Code::Timeout, "the node has stopped storing data"};
    }
    const auto pause = takesInput() ? beat_ : kShortestRound;
    if (!asking_ && (now - asked_at_ >= pause || sent_ - sent_when_asked_ >= kAskEvery)) askOffset();
    if (!asking_) return {};
    const auto answer = head_->step();
    if (!answer || !*answer) {
      if (now - asked_at_ >= beat_) return Error{Code::Timeout, "the node is not responding"};
      asking_ = answer.ok();
      if (!asking_) head_.reset();
      return {};
    }
    asking_ = false;
    if (!head_->reusable()) head_.reset();
    hearOffset(**answer);
    return {};
  }

  void askOffset() {
    asked_at_ = Clock::now();
    sent_when_asked_ = sent_;
    if (!head_) head_ = ring_.dial().value();
    head_->ask(request(net::HTTPRequest::HTTP_HEAD, ""));
    asking_ = true;
  }

  void hearOffset(const HttpAnswer& answer) {
    const auto now = Clock::now();
    const auto offset = answer.status == 204 ? offsetOf(answer) : std::nullopt;
    const bool moved = offset && backlog_.confirm(std::min(*offset, sent_));
    if (moved) moved_at_ = now;
    if (offset) heard_at_ = now;
    // A node does not acknowledge that it has accepted a PUT. While the input is idle, the only evidence is that the
    // PUT has stayed open.
    const bool stands =
        takesInput() && answer.status < 500 && now - begun_at_ >= std::min<Duration>(command_.writer_timeout, 10s);
    if (moved || stands) worked();
  }

  void worked() {
    worked_at_ = Clock::now();
    reported_.clear();
  }

  /// Prepares a retry, or returns the error that prevents one.
  Result<void> afterRefusal(const HttpAnswer& answer) {
    const auto offset = offsetOf(answer);
    if (answer.status == 409 && offset && *offset < from_ && memberOf(answer, "ended").empty()) {
      if (backlog_.rewind(*offset)) return {};
      return moveOn("the node has only " + std::to_string(*offset) +
                    " bytes, and the data that follows is no longer buffered");
    }
    if (!passes(answer.status)) return failure(refusalOf(answer));
    if (answer.status != 408 || Clock::now() - begun_at_ < kShortestRound) return moveOn(refusalOf(answer));
    worked();  // the request timed out because the input was idle, which is not a failure
    return {};
  }

  Result<void> afterBreak(const Error& why) {
    if (why.code == Code::Unauthenticated || why.code == Code::Unsupported) return failure("TLS: " + why.text);
    return moveOn(why.text == "closed" ? "the connection was closed" : why.text);
  }

  Result<void> moveOn(const std::string& why) {
    put_.reset();
    const auto tried = std::chrono::floor<std::chrono::seconds>(Clock::now() - worked_at_);
    if (tried >= timeout_) return failure(why + "; gave up after " + std::to_string(tried.count()) + " s");
    const auto text = failure(why).text;
    if (reported_.insert(text).second) err_ << "publish: " << text << "; retrying" << std::endl;
    if (ring_.advance()) {
      std::this_thread::sleep_until(round_at_ + kShortestRound);
      round_at_ = Clock::now();
    }
    return {};
  }

  /// Ends the channel via the first node that responds. The PUT stays open, because its node may still be reading it.
  Error endAs(const std::string& ending, const std::string& why) {
    std::string query = "end=" + ending;
    // The node's error message quotes the input after ", got ". Omit that part, because it may be an LLM's error
    // message, which readers must not see.
    if (ending == "lost") Poco::URI::encode(why.substr(0, why.find(", got ")), "&+#=;", query.append("&detail="));
    for (int rounds = 0; rounds < 2; rounds += ring_.advance() ? 1 : 0) {
      const auto answer = post(query);
      if (!answer || passes(answer->status)) continue;
      return failure(why + "; " + (answer->status == 200 ? "the channel has ended: " + ending : refusalOf(*answer)));
    }
    return failure(why + "; no node could be notified");
  }

  std::optional<HttpAnswer> post(const std::string& query) {
    const auto call = ring_.dial();
    if (!call) return std::nullopt;
    auto head = request(net::HTTPRequest::HTTP_POST, query);
    head.setContentLength(0);
    (*call)->ask(head);
    for (const auto end = Clock::now() + beat_; Clock::now() < end;) {
      auto answer = (*call)->step();
      if (!answer) break;
      if (*answer) return *answer;
      std::array fds{(*call)->wait()};
      awaitAny(fds);
    }
    return std::nullopt;
  }

  [[nodiscard]] Error failure(const std::string& why) const {
    return {Code::Unavailable, ring_.node().url().shown() + ": " + why};
  }

  const StreamCommand& command_;
  const int input_;
  Child* const child_;
  std::ostream& err_;
  const std::function<bool()>& stopped_;
  const Duration beat_;
  const Duration timeout_;
  NodeRing ring_;
  Backlog backlog_;
  std::string piece_;
  std::string unreadable_;          ///< the error from reading the input, or empty
  std::set<std::string> reported_;  ///< failures printed to `err_` since `worked_at_`
  Clock::time_point worked_at_ = Clock::now();
  Clock::time_point moved_at_;  ///< when input last arrived or the confirmed offset advanced
  Clock::time_point heard_at_;  ///< when a node last reported an offset
  Clock::time_point round_at_;
  bool input_ended_ = false;
  int exit_status_ = 0;  ///< the program's exit status, once it has failed

  std::unique_ptr<Call> put_;
  Clock::time_point begun_at_;
  std::uint64_t from_ = 0;
  std::uint64_t sent_ = 0;
  bool closed_ = false;  ///< the last chunk is queued

  std::unique_ptr<Call> head_;
  Clock::time_point asked_at_;
  std::uint64_t sent_when_asked_ = 0;
  bool asking_ = false;
};

Result<void> takeQuery(const Flags& flags, StreamCommand& command) {
  const auto add = [&](const std::string& parameter) {
    command.query += (command.query.empty() ? "" : "&") + parameter;
  };
  if (flags.contains("new")) add("new=true");
  if (flags.contains("no-end")) add("end=false");
  for (const auto& [flag, parameter] : {std::pair{"writer-timeout", "writer_timeout="}, std::pair{"ttl", "ttl="}}) {
    const auto given = flags.find(flag);
    if (given == flags.end()) continue;
    const auto time = parseDuration(given->second);
    if (!time) return invalid("--" + given->first + ": expected a duration such as 30s, got \"" + given->second + '"');
    add(parameter + std::to_string(*time) + "ms");
    if (given->first == "writer-timeout") command.writer_timeout = Duration(*time);
  }
  if (command.writer_timeout < 1s || command.writer_timeout > 1h) return invalid("--writer-timeout: expected 1s to 1h");
  return {};
}

Result<void> takeNodes(const Flags& flags, StreamCommand& command) {
  auto texts = splitList(flags.contains("fallback") ? flags.at("fallback") : "");
  texts.insert(texts.begin(), command.url);
  for (const auto& text : texts) {
    auto url = parseUrl(text);
    if (!url) return url.error();
    // The command must control both parameters: `endAs` adds its own `end`, and the command's timeouts are derived from
    // the writer timeout.
    if (countParameter(url->target, "end") + countParameter(url->target, "writer_timeout") > 0) {
      return invalid("url: must not contain end or writer_timeout; use --no-end or --writer-timeout");
    }
    command.nodes.push_back(*std::move(url));
    auto& node = command.nodes.back();
    if (node.tls != command.nodes.front().tls)
      return invalid("--fallback: all nodes must use the same scheme, http or https");
    if (node.target == "/") node.target = command.nodes.front().target;
  }
  return {};
}

Result<void> takeBody(const Flags& flags, StreamCommand& command) {
  const Flags types{{"text", "text/plain"}, {"lines", "application/x-ndjson"}, {"events", "text/event-stream"}};
  const std::string format = flags.contains("format") ? flags.at("format") : "text";
  if (!types.contains(format)) return invalid("--format: expected text, lines or events, got \"" + format + '"');
  command.content_type = types.at(format);
  command.key = flags.contains("idempotency-key") ? flags.at("idempotency-key")
                                                  : Poco::UUIDGenerator::defaultGenerator().createRandom().toString();
  if (!command.key.empty() && isToken(command.key)) return {};
  return invalid("--idempotency-key: expected ASCII without spaces or control characters");
}

}  // namespace

bool meansStream(const Flags& flags) {
  return std::ranges::any_of(kStreamFlags, [&flags](const char* flag) { return flags.contains(flag); });
}

Result<StreamCommand> parseStream(const std::vector<std::string>& positional, const Flags& flags) {
  const auto wrong = [](const std::string& text) { return invalid("publish: " + text); };
  for (const std::string flag : kStreamFlags) {
    if (flags.contains(flag) && !flags.contains("stream")) return wrong("--" + flag + ": requires --stream");
  }
  for (const std::string flag : {"event", "id", "retry"}) {
    if (flags.contains(flag)) return wrong("--" + flag + ": cannot be combined with --stream; see --format events");
  }
  if (positional.empty() || (positional.size() > 1 && positional[1] != "-")) {
    return wrong("--stream: expected a URL and no DATA, because the data is read from standard input");
  }
  StreamCommand command{.url = positional[0]};
  for (const auto take : {takeNodes, takeQuery, takeBody}) {
    if (const auto taken = take(flags, command); !taken) return wrong(taken.error().text);
  }
  auto access = parseAccess(command.nodes.front(), flags);
  if (!access) return wrong(access.error().text);
  command.access = *std::move(access);
  return command;
}

int runStream(const StreamCommand& command, int input, std::ostream& out, std::ostream& err,
              const std::function<bool()>& stopped) {
  constexpr int kNotRun = 127;
  const auto started = command.program.empty() ? std::unique_ptr<Child>() : Child::start(command.program);
  if (!started) {
    err << "publish: " << started.error().text << std::endl;
    return kNotRun;
  }
  Child* child = started->get();
  const auto id = StreamWriter(command, child != nullptr ? child->output() : input, child, err, stopped).run();
  if (!id) {
    err << "publish: " << id.error().text << std::endl;
    return std::max(1, child != nullptr ? child->status().value_or(1) : 1);
  }
  if (!id->empty()) out << *id << std::endl;
  return 0;
}

}  // namespace sse::client
