#pragma once

#include <memory>
#include <string>

#include "resume/planner.h"
#include "simulator/values/checker.h"

namespace sse::simulator::values {

/// A client that keeps a map of the values that match a pattern, and moves between nodes with its event ID. It uses
/// the table as api::SubscribeHandler and stream::ValueReader do. Its connection can break after any event.
class ValueReader {
 public:
  /// `loop` is a number that no other reader uses.
  ValueReader(unsigned loop, std::string pattern, Checker& checker, Rng& rng)
      : loop_(loop), pattern_(std::move(pattern)), checker_(checker), rng_(rng) {}

  /// Leaves its node, and connects to `node` unless that rejects the request.
  void connect(const std::shared_ptr<Node>& node);
  /// Receives some events, if it is connected.
  void read();

 private:
  void open(const std::shared_ptr<Node>& node);
  void disconnect();
  void apply(const channel::Value& value);
  void onCurrent(Node& node);
  void setId(std::uint64_t place);

  const unsigned loop_;
  const std::string pattern_;
  Checker& checker_;
  Rng& rng_;
  std::weak_ptr<Node> node_;
  channel::Log* log_ = nullptr;
  std::uint64_t attempt_ = 0;  ///< identifies the newest request
  channel::ValueCursor cursor_;
  bool awaits_current_ = false;
  std::string last_id_;
  Table values_;
};

/// A client of an ordinary stream. It resumes at a node, reads to the node's newest position and leaves.
class StreamReader {
 public:
  StreamReader(const Storage& storage, Checker& checker) : storage_(storage), checker_(checker) {}

  void visit(const Cluster::Member& member);

 private:
  void plan(Node& node, const Link& link, resume::ResumeRequest request);

  const Storage& storage_;
  Checker& checker_;
  std::uint64_t attempt_ = 0;  ///< identifies the newest request
  Identity position_;
};

}  // namespace sse::simulator::values
