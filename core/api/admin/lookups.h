#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include <nlohmann/json.hpp>

#include "api/node.h"
#include "cluster/cluster_view.h"
#include "sse/bus.h"
#include "stream/search.h"

namespace sse::api {

/// Finds a user's streams and rejected requests on all nodes, and responds to the lookups of other nodes. Owned by
/// the running node, and outlives the node's threads. It is used on the control thread, but its searches run on the
/// event loops.
///
/// A request has the form `{"asker": epoch, "ticket": 7, "user": "ann"}`, where `ticket` numbers the requesting node's
/// lookups. In a response, `from` (the responder's epoch) and `row` (its name, state and results) replace `user`. Each
/// node responds twice: immediately with its name, and later with its result. This lets nodes that share only an event
/// log find out which nodes to wait for.
class Lookups {
 public:
  static constexpr Duration kRollCall{500};  ///< time for nodes to report that they are searching
  static constexpr Duration kTimeout{5000};  ///< timeout for the search results
  /// With an event log, the roll call starts when storage has delivered the request, which may take this long.
  static constexpr Duration kEchoTimeout{3000};
  /// With an event log, a node that has responded is expected to respond to further lookups for this long.
  static constexpr Duration kRemembered{600'000};
  static constexpr std::size_t kMaxSearches = 4;  ///< maximum number of concurrent searches on this node

  struct Parts {
    const Node& node;
    Bus& bus;
    Loop& control;
    std::function<std::shared_ptr<const cluster::ClusterView>()> cluster;
  };
  using Done = std::function<void(std::string json)>;

  /// Must be constructed before the transport starts. [control]
  explicit Lookups(Parts parts);

  /// Starts a lookup. Calls `done` on the control thread within kTimeout, unless the node stops first. [any]
  void ask(std::string user, Done done);

 private:
  struct Question {
    std::map<std::string, nlohmann::json> rows;  ///< each node's latest response, by epoch
    bool echoed = false;                         ///< the transport has delivered this request, or a response to it
    bool called = false;                         ///< the roll call has ended
    Clock::time_point sent_at;
    Done done;
    Registration roll_call;
    Registration deadline;
  };

  void begin(const std::string& user, const Done& done);
  void endRollCallAfter(Duration delay, std::uint64_t ticket);
  void expectPeers(Question& question) const;
  void arrived(const std::string& message);
  void search(const nlohmann::json& question);
  /// Posts the next search step to the loop at `index`. After the last loop, posts `done` to the control thread. [any]
  void walk(std::size_t index, const std::shared_ptr<stream::Search>& search, const std::function<void()>& done);
  void reply(const nlohmann::json& question, nlohmann::json row);
  void take(const nlohmann::json& answer);
  void endIfWhole(std::uint64_t ticket);
  void end(std::uint64_t ticket);
  /// Adds a `silent` row for each node that responded to a recent lookup but not to this one.
  void addRemembered(nlohmann::json& rows);
  [[nodiscard]] bool sharesLog() const { return parts_.node.transport.log && !parts_.node.transport.one_node; }

  const Parts parts_;
  const std::string epoch_;
  std::map<std::uint64_t, Question> open_;          ///< pending lookups by ticket; PageMaker limits their number
  std::map<std::string, Clock::time_point> heard_;  ///< time of the last response, by node name
  std::uint64_t last_ticket_ = 0;
  std::size_t searches_ = 0;
  Registration subscription_;
};

}  // namespace sse::api
