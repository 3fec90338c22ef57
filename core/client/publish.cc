#include "client/publish.h"

#include <Poco/Exception.h>
#include <Poco/Net/HTTPClientSession.h>
#include <Poco/Net/HTTPResponse.h>
#include <Poco/String.h>
#include <charconv>
#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "client/answer.h"
#include "client/connector.h"

namespace sse::client {
namespace {

namespace net = Poco::Net;

constexpr std::chrono::seconds kAnswerTimeout{30};
constexpr const char* kWasText =
    "publish: the whole JSON object was sent as text; pass only the data, and set the event type with --event";

Error publishError(const std::string& text) { return {Code::InvalidArgument, "publish: " + text}; }

std::optional<std::string> find(const std::map<std::string, std::string>& flags, const char* key) {
  const auto found = flags.find(key);
  return found == flags.end() ? std::nullopt : std::optional(found->second);
}

struct Body {
  const char* type;
  std::string text;
  std::string json = {};  ///< for nodes that refuse forms; empty: there is no other way
};

/// A form, in which text stays text. Nothing is escaped that need not be, as the node limits the size of a body.
std::string makeForm(const PublishCommand& command, const std::string& data) {
  std::string form;
  const auto add = [&form](const char* name, const std::string& value) {
    const auto escaped = Poco::replace(Poco::replace(Poco::replace(value, "%", "%25"), "&", "%26"), "+", "%2B");
    form.append(form.empty() ? "" : "&").append(name).append("=").append(escaped);
  };
  add("data", data);
  if (command.id) add("id", *command.id);
  if (command.event) add("event", *command.event);
  if (command.retry_ms) add("retry", std::to_string(*command.retry_ms));
  return form;
}

Body makeBody(const PublishCommand& command, const std::optional<std::string>& data) {
  if (data && !command.event && !command.id && !command.retry_ms) return {"text/plain; charset=utf-8", *data};
  const bool is_json = data && nlohmann::json::accept(*data);
  std::string json;
  const auto add = [&](std::string_view key) -> std::string& {
    return json.append(json.empty() ? "{\"" : ",\"").append(key).append("\":");
  };
  if (command.id) base::appendJsonString(add("id"), *command.id);
  if (command.event) base::appendJsonString(add("event"), *command.event);
  if (command.retry_ms) add("retry") += std::to_string(*command.retry_ms);
  if (is_json) {
    add("data") += *data;
  } else if (data) {
    base::appendJsonString(add("data"), *data);
  }
  json += "}";
  // In a form an empty field counts as absent.
  if (is_json || !data || data->empty()) return {"application/json", json};
  return {"application/x-www-form-urlencoded", makeForm(command, *data), json};
}

/// The connection to one URL, kept between events. Owned by runPublish, as is `err`.
class Publisher {
 public:
  Publisher(Connector connector, std::ostream& err)
      : connector_(std::move(connector)), session_(connector_.session({kAnswerTimeout, kAnswerTimeout})), err_(err) {
    session_->setKeepAlive(true);
  }

  /// Sends one event. Answers its id, empty where the server tells none. Unavailable with the reason otherwise.
  Result<std::string> send(const Body& body) {
    try {
      return exchange(body);
    } catch (const Poco::Exception& problem) {
      return refused(problem.displayText());
    }
  }

 private:
  Result<std::string> exchange(const Body& body) {
    // A server that closed a connection at rest has sent its end: readable.
    if (session_->connected() && session_->socket().poll(Poco::Timespan(), net::Socket::SELECT_READ)) session_->reset();
    auto request = connector_.request(net::HTTPRequest::HTTP_POST, connector_.url().target);
    request.setKeepAlive(true);
    request.setContentType(body.type);
    request.setContentLength64(static_cast<Poco::Int64>(body.text.size()));
    session_->sendRequest(request) << body.text << std::flush;
    net::HTTPResponse response;
    const auto text = readBody(session_->receiveResponse(response));
    const bool no_forms = response.getStatus() == net::HTTPResponse::HTTP_UNSUPPORTED_MEDIA_TYPE && !body.json.empty();
    if (no_forms) return exchange({"application/json", body.json});
    if (response.getStatus() != net::HTTPResponse::HTTP_OK) return refused(problemText(response, text));
    const auto answer = nlohmann::json::parse(text, nullptr, false);
    // The node has a hint for an object in place of its data. Its words are for who sets a Content-Type.
    if (answer.contains("hint") && !std::exchange(hinted_, true)) err_ << kWasText << std::endl;
    const auto id = answer.is_object() ? answer.find("id") : answer.end();
    return id != answer.end() && id->is_string() ? id->get<std::string>() : std::string();
  }

  [[nodiscard]] Error refused(const std::string& why) const {
    return {Code::Unavailable, connector_.url().shown() + ": " + why};
  }

  const Connector connector_;
  const std::unique_ptr<net::HTTPClientSession> session_;
  std::ostream& err_;
  bool hinted_ = false;
};

bool publishOne(Publisher& publisher, const Body& body, const std::string& where, std::ostream& out,
                std::ostream& err) {
  const auto sent = publisher.send(body);
  if (!sent) {
    err << "publish: " << where << sent.error().text << std::endl;
    return false;
  }
  if (!sent->empty()) out << *sent << std::endl;
  return true;
}

}  // namespace

Result<PublishCommand> parsePublish(const std::vector<std::string>& positional,
                                    const std::map<std::string, std::string>& flags) {
  if (positional.empty() || positional.size() > 2) return publishError("expected a URL and at most one DATA");
  const auto url = parseUrl(positional[0]);
  if (!url) return publishError(url.error().text);
  auto access = parseAccess(*url, flags);
  if (!access) return publishError(access.error().text);
  PublishCommand command{.url = positional[0], .event = find(flags, "event"), .id = find(flags, "id")};
  command.access = *std::move(access);
  if (positional.size() > 1) command.data = positional[1];
  if (const auto text = find(flags, "retry")) {
    std::uint64_t value = 0;
    const auto [end, problem] = std::from_chars(text->data(), text->data() + text->size(), value);
    if (problem != std::errc() || end != text->data() + text->size()) {
      return publishError("--retry: expected milliseconds, got \"" + *text + "\"");
    }
    command.retry_ms = value;
  }
  if (!command.data && !command.retry_ms)
    return publishError("expected DATA, --retry, or - to publish one event per line of standard input");
  if (command.data == "-" && command.id)
    return publishError("--id: cannot be used with -, which publishes multiple events");
  return command;
}

int runPublish(const PublishCommand& command, std::istream& in, std::ostream& out, std::ostream& err) {
  auto url = parseUrl(command.url);
  if (!url) {
    err << "publish: " << url.error().text << std::endl;
    return 78;
  }
  Publisher publisher(Connector(*std::move(url), command.access), err);
  if (command.data != "-") return publishOne(publisher, makeBody(command, command.data), "", out, err) ? 0 : 1;
  std::string line;
  for (std::size_t number = 1; std::getline(in, line); ++number) {
    if (line.ends_with('\r')) line.pop_back();
    const auto where = "line " + std::to_string(number) + ": ";
    if (!publishOne(publisher, makeBody(command, line), where, out, err)) return 1;
  }
  return 0;
}

}  // namespace sse::client
