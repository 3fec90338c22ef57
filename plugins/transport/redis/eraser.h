#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "transport/redis/batch_index.h"
#include "transport/redis/batch_store.h"

namespace sse::redis {

/// Erases the events of deleted channels from batches (see batch.h). A deletion stays pending in Redis, and hides its
/// events, until a node has erased all of them. Any node can do that, and a step that is repeated or abandoned does no
/// harm.
///
/// Its pending calls keep it alive. Owned by BatchLog. [control]
class Eraser : public std::enable_shared_from_this<Eraser> {
 public:
  Eraser(std::shared_ptr<const BatchStore> store, std::shared_ptr<BatchIndex> index, const Tag& node)
      : store_(std::move(store)), index_(std::move(index)), node_(text(node)) {}

  /// Works until no deletion is pending or a call fails. Does nothing if this or another node is already at work.
  void start();

 private:
  struct Deletion {
    std::string channel;
    std::uint64_t number = 0;
    std::uint64_t erased = 0;  ///< the channel has no events left up to this number
  };

  void search(const Deletion& deletion);
  void scan(const Deletion& deletion, const BatchRead& read);
  void erase(Deletion deletion, const std::vector<std::uint64_t>& numbers, std::uint64_t upto);
  void finish(bool succeeded);

  const std::shared_ptr<const BatchStore> store_;
  const std::shared_ptr<BatchIndex> index_;
  const std::string node_;
  std::size_t tasks_ = 0;  ///< operations in progress: fetching the pending deletions, or erasing one channel
  bool failed_ = false;    ///< one of the current tasks has failed
};

}  // namespace sse::redis
