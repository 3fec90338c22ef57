#include "client/admin_client.h"

#include <Poco/URI.h>
#include <algorithm>
#include <array>
#include <thread>
#include <utility>

#include "client/answer.h"
#include "sse/units.h"

namespace sse::client {
namespace {

constexpr Duration kAdminConnectTimeout{10'000};
constexpr Duration kAdminResponseTimeout{60'000};
constexpr Duration kToleratedOutage{30'000};
/// How long status 429 is retried. This is longer than a node keeps the abandoned scan of an interrupted command.
constexpr Duration kToleratedLimit{90'000};
constexpr int kMaxConnectionFailures = 3;
/// Maximum number of requests for one page. Only the node that began a scan can continue it. The limit suffices to
/// reach that node behind a load balancer that picks one of 30 nodes at random.
constexpr int kMaxOtherNodes = 500;

std::string readWholeBody(std::istream& body) {
  std::string text;
  std::array<char, 16384> buffer{};
  // Read the stream buffer directly. std::istream would catch the exception for a broken connection, which would then
  // look like the end of the body.
  while (const auto size = body.rdbuf()->sgetn(buffer.data(), buffer.size())) {
    text.append(buffer.data(), static_cast<std::size_t>(size));
  }
  return text;
}

}  // namespace

AdminClient::AdminClient(const Url& node, Access access, std::ostream& errors, std::function<bool()> stopped)
    : connector_(node, std::move(access)),
      base_path_(node.target.substr(0, node.target.find_last_not_of('/') + 1)),
      errors_(errors),
      stopped_(std::move(stopped)) {}

Result<AdminClient::Response> AdminClient::sendOnce(const std::string& method, const std::string& route) {
  const auto failure = [this](Code code, const std::string& text) {
    session_.reset();
    return Error{code, "the request to " + connector_.url().shown() + " failed: " + text};
  };
  try {
    if (!session_) {
      session_ = connector_.session({kAdminConnectTimeout, kAdminResponseTimeout, stopped_});
      session_->setKeepAlive(true);
    }
    auto request = connector_.request(method, base_path_ + route);
    if (method == "DELETE") request.setContentLength(0);
    session_->sendRequest(request);
    auto body = readWholeBody(session_->receiveResponse(head_));
    const bool is_sized = method != "HEAD" && head_.hasContentLength();
    if (is_sized && static_cast<std::int64_t>(body.size()) != head_.getContentLength64()) {
      return failure(Code::Unavailable, "the connection broke during the response");
    }
    if (!head_.getKeepAlive()) session_.reset();
    const int status = static_cast<int>(head_.getStatus());
    auto problem = status < 300 ? "" : problemText(head_, body);
    return Response{status, std::move(body), std::move(problem)};
  } catch (const TlsRefusal& refusal) {
    return failure(Code::Unauthenticated, refusal.displayText());
  } catch (const Poco::Exception& error) {
    return failure(Code::Unavailable, error.displayText());
  }
}

Result<AdminClient::Response> AdminClient::send(const std::string& method, const std::string& route) {
  const auto start = Clock::now();
  std::string reported;
  for (int failures = 0; !stopped_();) {
    auto response = sendOnce(method, route);
    if (stopped_()) break;
    if (!response && response.error().code != Code::Unavailable) return response;
    // A proxy responds with 502 or 504 when its own connection fails.
    if (!response || response->status == 502 || response->status == 504) {
      if (++failures == kMaxConnectionFailures) return response;
      sleep(Duration(200) * (failures - 1));
      continue;
    }
    if (response->status != 429 && response->status != 503) return response;
    if (Clock::now() - start > (response->status == 429 ? kToleratedLimit : kToleratedOutage)) return response;
    if (std::exchange(reported, response->problem) != response->problem) {
      errors_ << "waiting: " << response->problem << std::endl;
    }
    sleep(std::chrono::seconds(std::clamp(parseNumber<int>(head_.get("Retry-After", "")).value_or(1), 1, 5)));
  }
  return Error{Code::Unavailable, "interrupted"};
}

void AdminClient::sleep(Duration time) const {
  for (const auto end = Clock::now() + time; Clock::now() < end && !stopped_();) {
    std::this_thread::sleep_for(Duration(50));
  }
}

/// Only the node that began a scan can continue it, and the others respond with 404.
Result<AdminClient::Response> AdminClient::fetchPage(const std::string& route, const std::string& cursor) {
  if (cursor.empty()) return send("GET", route);
  for (int attempt = 1;; ++attempt) {
    auto response = send("GET", withQuery(route, "cursor=" + percentEncoded(cursor)));
    if (!response || response->status != 404 || attempt == kMaxOtherNodes) return response;
    // Reconnect now and then, because some load balancers choose a node per connection rather than per request.
    if (attempt % 4 == 0) session_.reset();
  }
}

Result<void> AdminClient::scan(const std::string& route, const std::function<Result<void>(const Page&)>& consume) {
  std::string cursor;
  do {
    auto response = fetchPage(route, cursor);
    if (!response) return response.error();
    if (response->status == 404 && cursor.empty()) {
      return Error{Code::NotFound, "expected the http.port of a node newer than 0.2.0, got " + response->problem};
    }
    if (response->status >= 300) return Error{Code::System, response->problem};
    const auto percent = parseNumber<unsigned>(head_.get("Export-Progress", ""));
    if (!percent) {
      return Error{Code::System, "expected the header Export-Progress in the response; check the URL and any proxy"};
    }
    cursor = head_.get("Export-Cursor", "");
    const auto streams = parseNumber<std::uint64_t>(head_.get("Export-Durable-Streams", "")).value_or(0);
    const auto evicted = parseNumber<unsigned>(head_.get("Export-Evicted", ""));
    auto consumed = consume({std::move(response->body), *percent, streams, head_.has("Export-Values-Incomplete"),
                             evicted, head_.has("Export-Values-Uncertain")});
    if (!consumed) return consumed;
  } while (!cursor.empty());
  return {};
}

std::string percentEncoded(const std::string& text) {
  std::string out;
  Poco::URI::encode(text, "/?#&;=+%", out);
  return out;
}

}  // namespace sse::client
