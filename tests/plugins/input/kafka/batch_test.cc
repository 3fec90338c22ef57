#include "input/kafka/batch.h"

#include <cstdint>
#include <doctest/doctest.h>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"
#include "sse/values.h"

namespace sse::kafka {
namespace {

/// Treats every channel that starts with `v` as a current value.
class ValuesWithPrefix final : public ValueSync {
 public:
  [[nodiscard]] bool covers(std::string_view channel) const override { return channel.starts_with('v'); }
  [[nodiscard]] ValueQuery query(std::uint64_t) const override { return {}; }
  [[nodiscard]] ValuePage read(const ValueQuery&) const override { return {}; }
  bool merge(const ValuePage&) override { return true; }
};

struct BatchFixture {
  using Keys = std::vector<std::string>;

  void add(const std::string& channel) { batch->add({&partition, partition.next++, 7, {.channels = {channel}}}); }

  /// Publishes the batch, completes the calls with `results`, and returns their keys.
  Keys publish(const std::vector<Result<std::string>>& results) {
    batch->publish();
    const auto calls = std::exchange(host.publishes, {});
    REQUIRE(calls.size() == results.size());
    Keys keys;
    for (const auto& call : calls) {
      CHECK(batch->isPublishing());
      call.done(results[keys.size()]);
      keys.push_back(call.key);
    }
    return keys;
  }

  static Result<std::string> own(int number) { return std::to_string(number) + "-aaaaaaaa"; }
  static Result<std::string> foreign(int number) { return std::to_string(number) + "-bbbbbbbb"; }
  static Result<std::string> unavailable() { return Error{Code::Unavailable, "storage is full"}; }

  conformance::FakeLoop loop;
  conformance::FakeHost host{loop, "a", "aaaaaaaa"};
  ValuesWithPrefix values;
  Monitor monitor{host};
  Partition partition{.name = "t/0", .next = 0};
  int idle_calls = 0;
  std::unique_ptr<Batch> batch = std::make_unique<Batch>(host, &values, monitor, [this] { ++idle_calls; });
};

TEST_CASE_FIXTURE(BatchFixture, "only temporarily rejected records are retried, in order and with the same keys") {
  for (int i = 0; i < 4; ++i) add("c");
  CHECK(publish({own(1), invalid("not UTF-8"), unavailable(), unavailable()}) ==
        Keys{"t/0/0/7", "t/0/1/7", "t/0/2/7", "t/0/3/7"});
  CHECK(batch->wasUnavailable());
  CHECK(publish({own(2), own(3)}) == Keys{"t/0/2/7", "t/0/3/7"});
  CHECK(batch->empty());
  CHECK(idle_calls == 2);
}

TEST_CASE_FIXTURE(BatchFixture, "a value that the retry of an older one has replaced is published again") {
  for (const char* channel : {"v1", "v1", "v1", "c"}) add(channel);
  publish({unavailable(), own(1), own(2), own(3)});
  publish({own(4)});
  CHECK(publish({unavailable()}) == Keys{"t/0/2/7 after 4-aaaaaaaa"});
  CHECK(publish({own(5)}) == Keys{"t/0/2/7 after 4-aaaaaaaa"});
  CHECK(batch->empty());
}

TEST_CASE_FIXTURE(BatchFixture, "a duplicate is published again if an earlier batch may have replaced its value") {
  add("v1");
  publish({own(9)});
  add("v1");
  publish({foreign(50)});
  CHECK(publish({own(10)}) == Keys{"t/0/1/7 after 9-aaaaaaaa"});
  CHECK(batch->empty());
}

TEST_CASE_FIXTURE(BatchFixture, "a takeover that finds the duplicates in order publishes no value twice") {
  for (int i = 0; i < 3; ++i) add("v1");
  publish({foreign(50), foreign(51), own(1)});
  CHECK(batch->empty());
}

TEST_CASE_FIXTURE(BatchFixture, "a publish may complete after the plugin has stopped") {
  add("c");
  batch->publish();
  batch.reset();
  host.publishes.front().done(own(1));
  CHECK(idle_calls == 0);
}

}  // namespace
}  // namespace sse::kafka
