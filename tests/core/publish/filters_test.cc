#include "publish/filters.h"

#include <doctest/doctest.h>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

#include "sse/conformance/fake_logger.h"
#include "sse/conformance/fake_metrics.h"
#include "sse/values.h"

using namespace sse;
using publish::Filters;

namespace {

struct ScriptedFilter final : Filter {
  Result<void> configure(Host& /*host*/, std::string_view /*settings*/) override { return {}; }
  Result<void> start() override { return {}; }
  void stop() override {}
  FilterResult check(const FilterEvent& event) override {
    seen.push_back(std::string(event.event) + "|" + std::string(event.data));
    types.push_back(event.type);
    return decide ? decide(event) : result;
  }

  FilterResult result;
  std::function<FilterResult(const FilterEvent&)> decide;  ///< replaces `result` if it is set
  std::vector<std::string> seen;
  std::vector<FilterEvent::Type> types;
};

/// Two filters, a size limit of 16 bytes, and a channel "value" that keeps a current value.
struct FilterChain {
  FilterChain() {
    const auto keeps_value = [](std::string_view channel) { return channel == "value"; };
    filters.start({{{"first", &first}, {"second", &second}}, 16, keeps_value, metrics, log});
  }
  [[nodiscard]] Result<Filters::Changes> check(FilterEvent event = {.event = "e", .data = "d"}) const {
    return filters.check(event);
  }
  [[nodiscard]] Result<channel::EntryRef> publish(std::string_view channel, std::string_view event,
                                                  std::string_view data) const {
    return filters.makeEntry({EventKind::Channel, channel, {}, {}, "key", event, data, {}}, {});
  }
  std::uint64_t count(const std::string& outcome, const std::string& filter) {
    return metrics.counter("sse_publish_filter_" + outcome + "_total", "", {{"filter", filter}}).value();
  }

  ScriptedFilter first;
  ScriptedFilter second;
  conformance::FakeMetrics metrics;
  conformance::FakeLogger log;
  Filters filters;
};

using Seen = std::vector<std::string>;

}  // namespace

TEST_CASE_FIXTURE(FilterChain, "each filter sees the changes of those before it, and the entry keeps its key") {
  first.result = {.event = "renamed", .data = "one"};
  second.decide = [](const FilterEvent& event) { return FilterResult::rewrite(std::string(event.data) + " two"); };
  const auto entry = publish("news", "e", "d").value();
  CHECK(first.seen == Seen{"e|d"});
  CHECK(second.seen == Seen{"renamed|one"});
  CHECK(entry->body().starts_with("event: renamed\ndata: one two\n"));
  CHECK(entry->idempotency() == "key");
  CHECK(count("rewritten", "first") == 1);
  CHECK(count("rewritten", "second") == 1);
}

TEST_CASE_FIXTURE(FilterChain, "the first rejection ends the chain, and its reason is the error") {
  first.result = FilterResult::reject("text: too long");
  const auto error = check().error();
  CHECK(error.code == Code::InvalidArgument);
  CHECK(error.text == "text: too long");
  CHECK(second.seen.empty());
  CHECK(count("rejected", "first") == 1);
  CHECK(count("rejected", "second") == 0);
}

TEST_CASE_FIXTURE(FilterChain, "a reason is never empty, and is printable UTF-8 of limited length") {
  const auto text_for = [this](std::string reason) {
    first.result = FilterResult::reject(std::move(reason));
    return check().error().text;
  };
  CHECK(text_for("") == "filter first: the event was rejected");
  CHECK(text_for(std::string("a\0b\n\xff\xc3\xa4", 7)) == "a?b??\xc3\xa4");
  const std::string almost_full(Filters::kMaxReason - 1, 'a');
  CHECK(text_for(almost_full + "\xc3\xa4" + std::string(10 * Filters::kMaxReason, 'b')) == almost_full);
}

TEST_CASE_FIXTURE(FilterChain, "an exception is a temporary error, which is counted each time but logged once") {
  first.decide = [](const FilterEvent&) -> FilterResult { throw std::runtime_error("secret"); };
  CHECK(check().error().code == Code::Unavailable);
  CHECK(check().error().text.find("secret") == std::string::npos);
  first.decide = [](const FilterEvent&) -> FilterResult { throw 1; };
  CHECK(check().error().code == Code::Unavailable);
  CHECK(second.seen.empty());
  CHECK(count("failed", "first") == 3);
  CHECK(log.lines("filter-failed").size() == 1);
  first.decide = nullptr;
  CHECK(check().ok());
}

TEST_CASE_FIXTURE(FilterChain, "a change that a publisher could not have sent rejects the event") {
  const std::vector<FilterResult> changes = {
      {.event = "gap"},  {.event = "token-expiring"}, {.event = std::string(kRemovalEvent)},
      {.event = "a\nb"}, {.event = "\xff"},           {.event = std::string(257, 'e')},
      {.data = "\xff"}};
  for (const auto& change : changes) {
    first.result = change;
    const auto result = check();
    REQUIRE(!result.ok());
    CHECK(result.error().code == Code::InvalidArgument);
  }
  CHECK(second.seen.empty());
  CHECK(count("rejected", "first") == changes.size());
  CHECK(count("rewritten", "first") == 0);
}

TEST_CASE_FIXTURE(FilterChain, "a filter cannot make the data grow beyond the size limit") {
  first.result = FilterResult::rewrite(std::string(16, 'a'));
  CHECK(check().ok());
  first.result = FilterResult::rewrite(std::string(17, 'a'));
  CHECK(check().error().code == Code::TooLarge);
  CHECK(check({.data = "seventeen or more bytes"}).ok());
}

TEST_CASE_FIXTURE(FilterChain, "an event that may not be rewritten is rejected only by a real change") {
  const FilterEvent fixed{.event = "e", .data = "d", .may_rewrite = false};
  first.result = {.event = "e", .data = "d"};
  const auto changes = check(fixed).value();
  CHECK((!changes.event && !changes.data));
  CHECK(count("rewritten", "first") == 0);
  first.result = {.data = "other"};
  CHECK(!check(fixed).ok());
  first.result = {.event = "other"};
  CHECK(!check(fixed).ok());
  CHECK(!check({.type = FilterEvent::Type::RunEnding, .data = "d"}).ok());
}

TEST_CASE_FIXTURE(FilterChain, "a removal is also checked as an event if it carries data of the publisher") {
  using Type = FilterEvent::Type;
  const auto types_for = [this](std::string_view channel, std::string_view data) {
    CHECK(publish(channel, kRemovalEvent, data).ok());
    return std::exchange(first.types, {});
  };
  for (const char* data : {"", "null", "{}", R"({"channel":"value"})"}) {
    CHECK(types_for("value", data) == std::vector{Type::Removal});
  }
  CHECK(types_for("value", "hello") == std::vector{Type::Removal, Type::Event});
  CHECK(types_for("news", "null") == std::vector{Type::Event});

  first.decide = [](const FilterEvent& event) {
    return event.type == Type::Event ? FilterResult{.event = "kept"} : FilterResult::accept();
  };
  CHECK(!publish("value", kRemovalEvent, "hello").ok());
}

TEST_CASE_FIXTURE(FilterChain, "after the chain has stopped, no filter is called and no event passes") {
  filters.stop();
  CHECK(publish("news", "e", "d").error().code == Code::Unavailable);
  CHECK(first.seen.empty());
}
