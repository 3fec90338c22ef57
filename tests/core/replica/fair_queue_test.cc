#include "replica/fair_queue.h"

#include <doctest/doctest.h>

#include "sse/conformance/fake_loop.h"
#include "sse/conformance/fake_metrics.h"

using namespace sse;
using replica::FairQueue;

namespace {

/// A queue whose users are named by one letter. `*` is the node itself, and `?` is an anonymous client.
struct QueuedJobs {
  conformance::FakeLoop loop;
  conformance::FakeMetrics metrics;
  FairQueue queue;
  std::map<char, std::shared_ptr<bool>> interests;
  std::deque<FairQueue::Key> running;
  std::string started;
  std::string dropped;

  explicit QueuedJobs(FairQueue::Limits limits = {1, 8}) : queue("reads", limits, loop, metrics) {}

  void add(const std::string& users) {
    for (const char user : users) {
      channel::Requester requester;
      if (user != '*') requester.interest = interests.try_emplace(user, std::make_shared<bool>()).first->second;
      if (user != '*' && user != '?') requester.identity.push_back(user);
      const auto start = [this, user](const FairQueue::Key& lane) {
        started += user;
        running.push_back(lane);
        return true;
      };
      queue.add({requester, Duration(1000), start, [this, user] { dropped += user; }});
    }
  }
  void finishAll() {
    for (; !running.empty(); running.pop_front()) queue.release(running.front());
    CHECK(queue.length() == 0);
  }
  std::uint64_t droppedAs(const char* reason) {
    return metrics.counter("sse_log_queue_dropped_total", "", {{"queue", "reads"}, {"reason", reason}}).value();
  }
};

}  // namespace

TEST_CASE_FIXTURE(QueuedJobs, "users take turns") {
  add("bbbbbaac");
  finishAll();
  CHECK(started == "bbacbabb");
}

TEST_CASE_FIXTURE(QueuedJobs, "the node gets every second turn") {
  add("abcde***");
  finishAll();
  CHECK(started == "a*b*c*de");
}

TEST_CASE_FIXTURE(QueuedJobs, "a full queue drops the jobs of the user who has the most") {
  add("bbbbbbbbbbac*");
  CHECK(queue.length() == 8);
  CHECK(dropped == "bbbb");
  CHECK(droppedAs("full") == 4);
  finishAll();
  CHECK(started == "b*bacbbbb");
}

TEST_CASE_FIXTURE(QueuedJobs, "the jobs of a client that has left never start") {
  add("abbbc");
  interests.erase('b');
  SUBCASE("and are removed while storage is stalled") {
    loop.advance(FairQueue::kSweepInterval);
    CHECK(queue.length() == 1);
  }
  SUBCASE("even if their turn comes immediately") {}
  finishAll();
  CHECK(started == "ac");
  CHECK(droppedAs("closed") == 3);
}

TEST_CASE_FIXTURE(QueuedJobs, "queued jobs time out even if no running job finishes") {
  add("ab*");
  loop.advance(Duration(999));
  CHECK(dropped.empty());
  loop.advance(FairQueue::kSweepInterval);
  CHECK(droppedAs("timeout") == 2);
  add("b");
  finishAll();
  CHECK(started == "ab");
}

TEST_CASE("one identity cannot occupy all slots, but the anonymous clients behind one proxy can") {
  QueuedJobs jobs({64, 1000});
  jobs.add(std::string(100, 'b') + "a");
  CHECK(jobs.started == std::string(FairQueue::kMaxRunningPerIdentity, 'b') + "a");
  jobs.add(std::string(100, '?'));
  CHECK(jobs.running.size() == 64);
  jobs.finishAll();
  CHECK(jobs.started.size() == 201);
}
