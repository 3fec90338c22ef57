#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sse/conformance/instance.h"
#include "sse/conformance/shell_command.h"

namespace sse::conformance {

/// Simulates the nodes of one cluster for an input plugin. It adds numbered events to the plugin's *source*, the
/// external system that the plugin reads, by running the shell command Subject::produce. It responds to the plugin's
/// publishes, and deduplicates them by idempotency key as a cluster does. Events that were already in the source are
/// accepted and ignored. Owned by one check and used on its thread.
class InputCluster {
 public:
  enum class Response : std::uint8_t { Accept, Hold, Unavailable, Reject };

  /// One call of Host::publish for a numbered event.
  struct Attempt {
    int number = 0;
    Instance* node = nullptr;
    std::string key;
    Host::Published done;
  };

  InputCluster(Check& check, const Subject& subject);
  ~InputCluster();
  InputCluster(const InputCluster&) = delete;
  InputCluster& operator=(const InputCluster&) = delete;

  /// Starts the plugin on a new node, which becomes ready. Returns null if that fails.
  Instance* startNode();
  /// Starts a node, and waits until it publishes an event from the source.
  Instance* startReadingNode();
  /// Drains the node, stops the plugin and destroys it. The node's attempts in `held` never receive a response.
  void stopNode(Instance& node);

  /// Adds `count` events to the source. They are numbered from 1, across all calls. Does not wait for the command,
  /// which may itself wait until the plugin has published the events.
  bool produce(int count);
  /// Waits until the command that `produce` started has exited.
  bool awaitProducer();
  /// Runs the nodes until `done` returns true. Returns false after Subject::timeout, or if the check has failed.
  bool await(const std::function<bool()>& done) { return await(done, subject_.timeout); }
  bool await(const std::function<bool()>& done, Duration limit);
  /// Runs the nodes for this long, or for Subject::timeout if that is shorter.
  void runFor(Duration time);
  /// Waits until `count` events are stored. Otherwise fails the check with `what` and `advice`.
  bool expectStored(std::size_t count, const std::string& what, const std::string& advice);
  /// Waits until the plugin has tried to publish this event `times` times.
  bool awaitAttempts(int number, int times = 1);
  void respond(const Attempt& attempt, Response response);

  [[nodiscard]] int attemptsOf(int number) const;
  /// The numbers of the stored events, in the order in which subscribers would receive them.
  [[nodiscard]] const std::vector<int>& stored() const { return stored_; }
  /// The node that published last.
  [[nodiscard]] Instance* reader() const { return reader_; }

  /// Chooses the response to each attempt. If it is null, all are accepted. Response::Hold adds the attempt to `held`,
  /// so that the check can respond later.
  std::function<Response(int number)> policy;
  std::vector<Attempt> held;

 private:
  bool runProducer(const std::string& lines);
  /// Returns whether the Subject::produce command has exited, and fails the check if it did so with an error.
  bool isProducerDone();
  void turn();
  void receive(Instance& node, FakeHost::Publish publish);
  void checkKey(int number, const std::string& key);

  Check& check_;
  const Subject& subject_;
  std::string marker_;  ///< unique text that precedes the number in each produced event's data
  std::list<Instance> nodes_;
  int started_nodes_ = 0;
  std::unique_ptr<ShellCommand> producer_;
  int produced_ = 0;
  std::map<int, int> attempts_;             ///< publish count by event number; 0 is the test event of startReadingNode
  std::map<int, std::string> keys_;         ///< idempotency keys, by event number
  std::map<std::string, std::string> ids_;  ///< IDs of the stored events, by idempotency key
  std::vector<int> stored_;
  std::uint64_t last_id_ = 0;
  Instance* reader_ = nullptr;
};

}  // namespace sse::conformance
