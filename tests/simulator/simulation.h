#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "publish/writer.h"
#include "simulator/checker.h"
#include "simulator/reader.h"
#include "simulator/transport.h"

namespace sse::simulator {

/// One seeded simulation of three nodes in one thread. The journal, the rules, the writer, the way into a log, run
/// recovery and the planner are the product's. Clients send bodies into one channel, give requests up and send them
/// again; readers come and move; and unless the simulation is fault-free, nodes are cut off, restart and drop their
/// history.
class Simulation {
 public:
  struct Kind {
    bool has_log = false;
    bool fault_free = false;  ///< messages are only late, and bodies follow each other
    bool pauses = false;      ///< most clients send their body in parts with `?end=pause`
    bool evicts = false;      ///< the event log is full, and evicts its oldest events
    bool fails_over = false;  ///< the event log stores holes, and loses events unless the simulation is fault-free
  };
  Simulation(Kind kind, std::uint64_t seed, bool tracing, Checker::Tally& tally);

  /// What has gone wrong first; empty: nothing.
  std::string run();

 private:
  /// Each simulation has its own taste, in percent, so that rare things meet.
  struct Taste {
    std::size_t faults = 0;
    std::size_t keyed = 0;
    std::size_t open_ended = 0;
    std::size_t renewing = 0;
    std::size_t giving_up = 0;
    std::size_t speed = 0;  ///< messages in a step
    bool text = false;      ///< else lines
  };
  struct Request;
  /// It sends the body with its index.
  struct Client {
    bool alive = true;
    std::size_t produced = 0;      ///< letters
    std::size_t acknowledged = 0;  ///< letters, according to the newest response to a pause
    bool has_opened = false;       ///< a pause has got 200
    Request* request = nullptr;
  };
  struct Request {
    std::size_t client = 0;
    std::size_t node = 0;
    std::size_t from = 0;  ///< the first letter that it sends
    std::size_t sent = 0;  ///< letters
    std::size_t read = 0;  ///< by its node
    std::set<Tag> witnesses = {};
    std::shared_ptr<publish::Writer> writer = {};  ///< null: it has not begun, or is over
    bool pauses = false;
    bool renews = false;
    bool over = false;
    bool given_up = false;  ///< its node does not know yet
    bool reading = false;
    bool body_ended = false;
  };
  class Connection;

  void step();
  void pass(Duration time);
  void startNode(std::size_t index);
  void trouble(std::size_t index);
  void failOver();
  void restart(std::size_t index);
  void post(std::size_t index);
  void addClient();
  void actAsClients();
  [[nodiscard]] Request nextRequestOf(std::size_t index);
  void actOnRequest();
  void endPause(Request& request);
  void begin(Request& request);
  void onReply(Request& request, const publish::Writer::Reply& reply);
  void onOffset(const Request& request, const publish::Writer::Reply& reply);
  void actAsReader(Reader& reader);
  void settle();
  void awaitEvictionChecks();
  [[nodiscard]] std::size_t bytesPerLetter() const { return taste_.text ? 1 : 2; }
  [[nodiscard]] bool lacksNewestWriter(std::size_t index) const;
  [[nodiscard]] bool isKeptAnywhere(std::size_t body) const;
  [[nodiscard]] std::set<Tag> linkedWith(std::size_t index) const;

  const Kind kind_;
  Rng rng_;
  Checker checker_;
  Taste taste_;
  channel::Limits limits_;
  Duration now_{};
  std::size_t processes_ = 0;
  std::size_t posts_ = 0;
  Nodes nodes_;
  std::unique_ptr<Transport> transport_;
  std::vector<Client> clients_;
  std::deque<Request> requests_;
  std::deque<Reader> readers_;
};

}  // namespace sse::simulator
