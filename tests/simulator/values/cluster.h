#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "simulator/values/link.h"

namespace sse::simulator::values {

using Groups = std::vector<std::string>;           ///< the patterns of a node's `latest` groups
using Table = std::map<std::string, std::string>;  ///< the body of each channel's value

/// Returns the metrics to which all nodes of all simulations add.
[[nodiscard]] Metrics& sharedMetrics();

/// Returns the values that `node` serves for a pattern. Its table must be loaded.
[[nodiscard]] Table tableOf(Node& node, const std::string& pattern = "*");

/// The nodes of a simulation, their storage and their clock.
class Cluster {
 public:
  struct Member {
    Groups groups;
    std::shared_ptr<Node> node;  ///< readers hold weak pointers
    std::unique_ptr<Link> link;
  };

  explicit Cluster(Rng& rng) : storage(rng), rng_(rng) {}

  /// Starts a node. If `index` is in use, kills that node first.
  void start(std::size_t index, const Groups& groups);
  /// Publishes a value, or a removal if `data` is empty. Calls `done` with whether it was acknowledged.
  void publish(
      std::size_t index, const std::string& channel, const std::string& data,
      std::function<void(bool)> done = [](bool) {});
  /// Advances the clocks without delivering anything.
  void advance(Duration time);
  /// Advances the clocks, and delivers everything without failures. Returns false if the traffic never pauses.
  bool run(Duration time);
  /// Runs until all nodes serve values and nobody has written to the copy for a while. Returns false if that does not
  /// happen.
  bool settle();
  /// Returns true if all nodes serve values.
  [[nodiscard]] bool isServing() const;
  /// Returns how often a line with this ID has been logged by any node, including those that were killed.
  [[nodiscard]] std::size_t logged(const std::string& id) const;

  Storage storage;
  std::vector<Member> members;
  std::function<void()> after_step = [] {};  ///< called by `run` after each step of a link

 private:
  bool deliverAll();

  Rng& rng_;
  Duration now_{0};
  std::uint64_t processes_ = 0;
  std::map<std::string, std::size_t> logged_by_killed_;
};

}  // namespace sse::simulator::values
