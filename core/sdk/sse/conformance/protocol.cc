#include "sse/conformance/protocol.h"

#include <algorithm>
#include <array>
#include <exception>
#include <functional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "sse/conformance/fake_channels.h"
#include "sse/conformance/instance.h"
#include "sse/conformance/stopwatch.h"
#include "sse/protocol.h"

namespace sse::conformance {
namespace {

using Answer = std::variant<Reply, Publication, Subscription>;

constexpr std::size_t kCallers = 4;
constexpr int kRepeats = 4;

/// Bodies and queries that clients could send, most of them by mistake.
const std::vector<std::string>& texts() {
  static const std::vector<std::string> all = {"",
                                               "a=b",
                                               "topic=a&data=b",
                                               "=&&=&%",
                                               "%00=%ff",
                                               "{\"channel\":\"a\"}",
                                               std::string(20'000, 'a'),
                                               "topic=" + std::string(5'000, 'x')};
  return all;
}

bool isClean(std::string_view text) { return text.find_first_of("\r\n") == std::string_view::npos; }

void expectHeaders(Check& check, const HeaderLines& headers) {
  const bool clean =
      std::ranges::all_of(headers, [](const auto& line) { return isHttpToken(line.first) && isClean(line.second); });
  check.expect(clean, "headers of one line each", "a line break or a bad name",
               "escape values that come from the client");
}

void expectChannels(Check& check, const std::vector<std::string>& channels) {
  const bool named = !channels.empty() && std::ranges::all_of(channels, [](const std::string& name) {
    return !name.empty() && name.size() <= 256 && isClean(name);
  });
  check.expect(named, "channels of 1 to 256 bytes without line breaks", "others", "reject such requests with a Reply");
}

void expectReply(Check& check, const Reply& reply) {
  check.expect(reply.status >= 200 && reply.status <= 599, "a status from 200 to 599", std::to_string(reply.status),
               "return a valid HTTP status");
  expectHeaders(check, reply.headers);
  expectHeaders(check, {{"Content-Type", reply.type}});
}

void expectQuick(Check& check, bool slow) {
  check.expect(!slow, "a response within " + std::to_string(slowestCall().count()) + " ms", "a longer wait",
               "do not block");
}

void expectGood(Check& check, const Answer& answer) {
  if (const auto* reply = std::get_if<Reply>(&answer)) {
    expectReply(check, *reply);
  } else if (const auto* publication = std::get_if<Publication>(&answer)) {
    expectChannels(check, publication->channels);
    if (!check.expect(publication->reply != nullptr, "a reply to the publisher", "none", "set Publication::reply"))
      return;
    for (const Result<std::string>& id : {Result<std::string>("1-aaaaaaaa"), Result<std::string>(Error{})}) {
      expectHeaders(check, publication->reply(id).headers);
    }
  } else {
    const auto& subscription = std::get<Subscription>(answer);
    expectChannels(check, subscription.channels);
    if (subscription.head) expectHeaders(check, subscription.head(false));
  }
}

/// One request to a ChannelProtocol.
struct Errand {
  std::string method;
  std::string path;
  std::string text;  ///< the query, and also the body unless the method is GET or HEAD

  [[nodiscard]] bool reads() const { return method == "GET" || method == "HEAD"; }
};

/// Returns requests that take a channel through its life cycle, for each sample text and each claimed path.
std::vector<Errand> errandsOf(const Protocol& protocol) {
  auto all_texts = texts();
  all_texts.insert(all_texts.end(), {"wait=1s", "offset=-1&live=sse", "offset=now&live=long-poll", "a=%0D%0A"});
  std::vector<Errand> errands;
  for (const auto& path : protocol.claim().paths) {
    for (const auto* below : {"", "/a", "/a%0D%0Ab"}) {
      for (const auto& text : all_texts) {
        for (const auto* method : {"GET", "PUT", "GET", "POST", "HEAD", "GET", "PUT", "PATCH", "DELETE", "POST"}) {
          errands.push_back({method, path + below, text});
        }
      }
    }
  }
  return errands;
}

/// The byte that overwrites a request after ChannelProtocol::answer has returned, to expose dangling views.
constexpr char kStale = '\x7f';

/// Passes a request to the plugin and runs the resulting steps on `channels`. If a step violates the contract or
/// throws, fails `check` and returns status 500. `overwrite` fills the request with kStale before the steps run.
Reply send(Check& check, Protocol& protocol, FakeChannels& channels, const Errand& errand, bool overwrite = false) {
  std::array<std::string, 5> own{errand.method, errand.path, errand.text, "text/plain", "http://localhost"};
  const auto& [method, path, text, type, base] = own;
  const HeaderLine header{"Content-Type", type};
  const Caller caller;
  const ProtocolRequest request{method,       path, text,  errand.reads() ? std::string_view() : text,
                                {&header, 1}, base, caller};
  try {
    const Stopwatch watch;
    auto first = protocol.withChannels()->answer(request);
    for (auto& each : own) std::fill_n(each.begin(), overwrite ? each.size() : 0, kStale);
    auto reply = channels.run(std::move(first));
    expectQuick(check, watch.passed() > slowestCall());
    expectReply(check, reply);
    return reply;
  } catch (const std::exception& error) {
    check.fail(errand.method + " " + errand.path + ": " + error.what());
    return {500};
  }
}

/// Sends all sample requests to a new FakeChannels and returns their statuses.
std::vector<int> sendAll(Check& check, Protocol& protocol) {
  FakeChannels channels;
  std::vector<int> statuses;
  for (const auto& errand : errandsOf(protocol)) statuses.push_back(send(check, protocol, channels, errand).status);
  return statuses;
}

/// Requests each path with each method, text and kind of caller. Returns the status of each Reply, and the negated
/// variant index of any other result.
std::vector<int> askAll(Protocol& protocol, Check* check) {
  if (Check unheard; protocol.withChannels() != nullptr) return sendAll(check != nullptr ? *check : unheard, protocol);
  std::vector<int> found;
  for (const auto& path : protocol.claim().paths) {
    for (const std::string_view method : {"GET", "POST", "HEAD", "QUERY", "PATCH"}) {
      for (const auto& text : texts()) {
        for (const auto kind :
             {Caller::Kind::Nobody, Caller::Kind::Token, Caller::Kind::Other, Caller::Kind::Refused}) {
          const Caller caller{kind, "{\"sub\":\"7\"}", "JWT", "a reason"};
          const bool post = method == "POST";
          const Stopwatch watch;
          const auto answer = protocol.handle({method,
                                               path,
                                               post ? std::string_view() : text,
                                               post ? text : std::string_view(),
                                               {},
                                               "http://localhost",
                                               caller});
          const bool slow = watch.passed() > slowestCall();
          const auto* reply = std::get_if<Reply>(&answer);
          found.push_back(reply != nullptr ? reply->status : -static_cast<int>(answer.index()));
          if (check == nullptr) continue;
          expectGood(*check, answer);
          expectQuick(*check, slow);
        }
      }
    }
  }
  return found;
}

void checkClaimed(Check& check, const Subject& subject) {
  Instance instance(check, subject);
  if (!instance.run()) return;
  const auto claim = instance.as<Protocol>().claim();
  const bool paths = !claim.paths.empty() && std::ranges::all_of(claim.paths, [](const std::string& path) {
    return path.size() > 1 && path.starts_with('/') && !path.ends_with('/');
  });
  check.expect(paths, "paths such as \"/hub\"", "none or others", "list each path without a trailing slash");
}

void checkRequests(Check& check, const Subject& subject) {
  Instance instance(check, subject);
  if (instance.run()) askAll(instance.as<Protocol>(), &check);
}

void checkCallers(Check& check, const Subject& subject) {
  Instance instance(check, subject);
  if (!instance.run()) return;
  auto& protocol = instance.as<Protocol>();
  const auto alone = askAll(protocol, nullptr);
  std::vector<int> same(kCallers, 1);
  std::vector<std::thread> threads;
  threads.reserve(same.size());
  for (auto& mine : same) {
    threads.emplace_back([&] {
      for (int i = 0; i < kRepeats; ++i) mine = mine != 0 && askAll(protocol, nullptr) == alone ? 1 : 0;
    });
  }
  for (auto& thread : threads) thread.join();
  check.expect(std::ranges::count(same, 1) == kCallers, "the single-threaded responses on all threads", "others",
               "synchronize the state that requests read and write");
}

/// Starts the ChannelProtocol and calls `each` for every sample request. Skips the check if none creates a channel.
void withErrands(Check& check, const Subject& subject,
                 const std::function<void(Protocol&, FakeChannels&, const Errand&)>& each) {
  Instance instance(check, subject);
  if (!instance.run()) return;
  auto& protocol = instance.as<Protocol>();
  if (protocol.withChannels() == nullptr) return check.skip("the plugin is not a ChannelProtocol");
  FakeChannels channels;
  bool made = false;
  for (const auto& errand : errandsOf(protocol)) {
    each(protocol, channels, errand);
    made = made || !channels.channels.empty();
  }
  if (!made) check.skip("none of the suite's requests creates a channel; test your own requests with FakeChannels");
}

void checkTroubles(Check& check, const Subject& subject) {
  withErrands(check, subject, [&check](Protocol& protocol, FakeChannels& channels, const Errand& errand) {
    std::vector<FakeChannels> troubled(6, channels);
    troubled[0].refusal = Error{Code::Unavailable, "node: leaving"};
    troubled[1].refusal = Error{Code::TooLarge, "channel: too much"};
    troubled[2].finding = Found{.lost = true};
    troubled[3].finding = Found{.gone = true};
    troubled[4].finding = Found{.current = true, .ended = true};
    troubled[5].finding = Found{};
    const bool none = channels.channels.empty();
    send(check, protocol, channels, errand);
    const bool makes = none && !channels.channels.empty() && !errand.reads();
    for (auto& each : troubled) {
      const auto status = send(check, protocol, each, errand).status;
      check.expect(!makes || !each.refusal || status >= 400, "an error response when the Edit fails",
                   std::to_string(status), "check the result in Edit::then");
    }
  });
}

bool isStale(std::string_view text) { return text.find(kStale) != std::string_view::npos; }

bool hasStale(const Reply& reply, const FakeChannels& channels) {
  const auto stale = [](const auto& pair) { return isStale(pair.first) || isStale(pair.second); };
  const auto keeps_stale = [&stale](const auto& named) {
    return std::ranges::any_of(named.second.values, stale) ||
           std::ranges::any_of(named.second.events, isStale, &Found::Event::data);
  };
  return isStale(reply.type) || isStale(reply.body) || std::ranges::any_of(reply.headers, stale) ||
         std::ranges::any_of(channels.channels, keeps_stale);
}

void checkOwning(Check& check, const Subject& subject) {
  withErrands(check, subject, [&check](Protocol& protocol, FakeChannels& channels, const Errand& errand) {
    auto other = channels;
    const auto good = send(check, protocol, channels, errand);
    const auto late = send(check, protocol, other, errand, true);
    // The byte kStale indicates a dangling view only if the plugin's output for the intact request lacks that byte.
    check.expect(late.status == good.status && (!hasStale(late, other) || hasStale(good, channels)),
                 "the same response after the request's buffer is freed", "another",
                 "capture copies instead of views or references to the request");
  });
}

}  // namespace

void checkProtocol(Report& report, const Subject& subject) {
  const auto run = [&](const char* name, void (*body)(Check&, const Subject&)) {
    return report.run(name, [&](Check& check) { body(check, subject); });
  };
  if (!run("protocol: it claims paths", checkClaimed)) return;
  run("protocol: every request gets a valid response without blocking", checkRequests);
  run("protocol: handle may be called from many threads at once", checkCallers);
  run("protocol: steps handle failed Edits and missing events", checkTroubles);
  run("protocol: steps copy the request data that they need", checkOwning);
}

}  // namespace sse::conformance
