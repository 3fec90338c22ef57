#include "replica/log_appends.h"

#include <doctest/doctest.h>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;

namespace {

/// A node whose storage confirms events only when the test calls `confirm`.
struct StalledStorage {
  using Submissions = std::vector<channel::Submission>;

  /// Publishes `count` events in one batch. The result is empty until the batch has completed.
  std::shared_ptr<Submissions> submit(std::size_t count, const std::string& data = "x") {
    channel::Draft draft;
    draft.channel = "news";
    draft.data = data;
    Submissions submissions(count, {.entry = channel::Entry::make(draft)});
    auto result = std::make_shared<Submissions>();
    appends.append({{std::move(submissions), [result](Submissions completed) { *result = std::move(completed); }}});
    loop.run();
    return result;
  }

  void confirm(const EventsOffered& offer) {
    EventsTaken taken;
    for (auto ticket = offer.first; ticket < offer.first + offer.batch.events.size(); ++ticket) {
      taken.outcomes.push_back({.ticket = ticket, .id = {conformance::tagOf("log"), ticket}});
    }
    host.bus().publish(std::move(taken));
    loop.run();
  }

  /// Expects that a batch of two events is rejected immediately and does not reach the storage.
  void expectRejection() {
    const auto offered = offers->size();
    const auto result = submit(2);
    REQUIRE(result->size() == 2);
    for (const auto& submission : *result) {
      CHECK_FALSE(submission.accepted());
      REQUIRE(submission.problem.get() != nullptr);
      CHECK(submission.problem->code == Code::Unavailable);
      CHECK(submission.problem->text == "log: too many publishes are waiting for storage; retry later");
    }
    CHECK(offers->size() == offered);
  }

  void expectAcceptance() {
    const auto result = submit(1);
    REQUIRE(result->empty());
    confirm(offers->back());
    REQUIRE(result->size() == 1);
    CHECK(result->front().accepted());
  }

  std::uint64_t rejected() { return host.metrics().counter("sse_log_refused_total", "").value(); }

  conformance::FakeLoop loop;
  conformance::FakeHost host{loop, "berlin", "berlin"};
  std::shared_ptr<std::vector<EventsOffered>> offers = host.bus().record<EventsOffered>();
  replica::LogAppends appends{host.bus(), loop, host.metrics()};
};

}  // namespace

TEST_CASE_FIXTURE(StalledStorage, "publishes are rejected while too many events are waiting for storage") {
  submit(replica::LogAppends::kMaxEvents - 1);
  submit(1);
  REQUIRE(offers->size() == 2);
  CHECK(rejected() == 0);

  expectRejection();
  CHECK(rejected() == 2);

  confirm(offers->back());
  expectAcceptance();
  CHECK(rejected() == 2);
}

TEST_CASE_FIXTURE(StalledStorage, "publishes are rejected while too many bytes are waiting for storage") {
  const std::string mebibyte(std::size_t{1} << 20U, 'x');
  submit(replica::LogAppends::kMaxBytes / mebibyte.size() - 1, mebibyte);
  submit(1, mebibyte);
  REQUIRE(offers->size() == 2);
  CHECK(rejected() == 0);

  expectRejection();
  CHECK(rejected() == 2);

  confirm(offers->back());
  expectAcceptance();
  CHECK(rejected() == 2);
}
