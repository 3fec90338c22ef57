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

/// Plays the nodes of one cluster for an input plugin. It adds numbered events to the source with Subject::produce,
/// responds to the plugin's publishes, and deduplicates them by key as a cluster does. Events that the source contained
/// before are accepted and ignored. Lives in one check, on its thread.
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
  /// Drains the node, stops the plugin and destroys it. The held attempts are never confirmed.
  void stopNode(Instance& node);

  /// Adds `count` events to the source. They are numbered from 1, across all calls. Does not wait for the command,
  /// which may itself wait until the plugin has published the events.
  bool produce(int count);
  /// Waits until the command has ended.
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

  /// Decides on each attempt. By default, all are accepted.
  std::function<Response(int number)> policy;
  std::vector<Attempt> held;

 private:
  bool runProducer(const std::string& lines);
  /// Returns whether the producer has finished, and fails the check if it did so with an error.
  bool isProducerDone();
  void turn();
  void receive(Instance& node, FakeHost::Publish publish);
  void checkKey(int number, const std::string& key);

  Check& check_;
  const Subject& subject_;
  std::string marker_;  ///< precedes the number in the data of each event
  std::list<Instance> nodes_;
  int started_nodes_ = 0;
  std::unique_ptr<ShellCommand> producer_;
  int produced_ = 0;
  std::map<int, int> attempts_;             ///< by event number; 0 counts the probes of startReadingNode
  std::map<int, std::string> keys_;         ///< by event number
  std::map<std::string, std::string> ids_;  ///< of the stored events, by key
  std::vector<int> stored_;
  std::uint64_t last_id_ = 0;
  Instance* reader_ = nullptr;
};

}  // namespace sse::conformance
