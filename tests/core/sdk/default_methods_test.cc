// Tests what an implementation of Host or Journal inherits if it overrides only the pure virtual methods.
#include <cstdint>
#include <doctest/doctest.h>
#include <optional>
#include <string>
#include <vector>

#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"

namespace {

class MinimalJournal final : public sse::Journal {
 public:
  [[nodiscard]] sse::Tag tag() const override { return sse::conformance::tagOf("berlin"); }
  [[nodiscard]] std::uint64_t head() const override { return 7; }
  [[nodiscard]] sse::JournalRead read(std::uint64_t, sse::Scope, std::size_t, std::size_t) const override { return {}; }
  [[nodiscard]] sse::Checkpoint checkpoint() const override { return {}; }
  [[nodiscard]] std::optional<sse::Checkpoint> checkpointOf(sse::Tag, std::uint64_t) const override { return {}; }
  [[nodiscard]] std::vector<sse::Checkpoint> checkpoints() const override { return {}; }
};

class MinimalHost : public sse::Host {
 public:
  sse::Bus& bus() override { return parts_.bus(); }
  sse::conformance::FakeLoop& loop() override { return loop_; }
  sse::Logger& log() override { return parts_.log(); }
  sse::Metrics& metrics() override { return parts_.metrics(); }
  sse::Journal& journal() override { return parts_.journal(); }
  [[nodiscard]] const sse::NodeInfo& node() const override { return parts_.node(); }
  void offload(std::function<void()> work, std::function<void()> done) override { parts_.offload(work, done); }

 private:
  sse::conformance::FakeLoop loop_;
  sse::conformance::FakeHost parts_{loop_, "berlin", "berlin"};
};

struct PatternRecordingHost final : MinimalHost {
  sse::Result<std::shared_ptr<const sse::ChannelSet>> pattern(std::string_view name) override {
    names.emplace_back(name);
    return std::shared_ptr<const sse::ChannelSet>();
  }

  std::vector<std::string> names;
};

template <typename Value>
bool isUnsupported(const sse::Result<Value>& result) {
  return !result.ok() && result.error().code == sse::Code::Unsupported;
}

}  // namespace

TEST_CASE("by default a host does not support TLS, HTTP requests or patterns, and has no present clients") {
  MinimalHost host;
  CHECK(isUnsupported(host.tlsClient({})));
  CHECK(isUnsupported(host.httpClient({})));
  CHECK(isUnsupported(host.pattern(sse::ChannelPattern::wildcard("news/*")->name())));
  CHECK(isUnsupported(host.urlPattern("https://example.com/books/:id")));
  CHECK(host.present("", 10).clients.empty());
}

TEST_CASE("by default a host passes a URL pattern to its pattern method, unless it is too long") {
  PatternRecordingHost host;
  const std::string text = "https://example.com/books/:id";
  CHECK(host.urlPattern(text).ok());
  REQUIRE(host.names.size() == 1);
  CHECK(std::string(sse::ChannelPattern::urlPatternOf(host.names[0]).value_or("")) == text);

  CHECK_FALSE(host.urlPattern(text + std::string(100'000, 'x')).ok());
  CHECK(host.names.size() == 1);
}

TEST_CASE("by default a host rejects a published event once, after publish has returned") {
  MinimalHost host;
  std::vector<bool> unsupported;
  host.publish({.channels = {"news"}}, "key",
               [&](const sse::Result<std::string>& id) { unsupported.push_back(isUnsupported(id)); });
  CHECK(unsupported.empty());
  host.loop().run();
  CHECK(unsupported == std::vector<bool>{true});
}

TEST_CASE("by default a journal has only its own events, no losses, no budget, no counts and no values") {
  MinimalJournal journal;
  CHECK(journal.ownHead() == 7);
  CHECK(journal.floors().everywhere.empty());
  CHECK(journal.floors().channels.empty());
  CHECK(journal.budget() == SIZE_MAX);
  CHECK(journal.counts({"news"}).subscribers == 0);
  CHECK(journal.counts({"news"}).by_channel.empty());
  CHECK(journal.values() == nullptr);
}
