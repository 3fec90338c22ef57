#include "transport/redis/eraser.h"

#include <utility>

#include "sse/units.h"

namespace sse::redis {
namespace {

constexpr const char* kConcurrentDeletions = "16";
constexpr std::size_t kEventsPerErase = 128;

}  // namespace

void Eraser::start() {
  // Wait until the channel index has been loaded from Redis. Otherwise each deletion would scan the whole log.
  if (tasks_ > 0 || !index_->isLoaded()) return;
  tasks_ = 1;
  failed_ = false;
  store_->call(Script::Erase, {"claim", node_, kConcurrentDeletions},
               [this, self = shared_from_this()](const Result<Reply>& reply) {
                 const auto size = reply ? itemsOf(**reply).size() : 0;
                 for (std::size_t i = 0; i + 1 < size; i += 2) {
                   const auto number = parseNumber<std::uint64_t>(textAt(**reply, i + 1));
                   ++tasks_;
                   number ? search({std::string(textAt(**reply, i)), *number}) : finish(false);
                 }
                 finish(size > 0);
               });
}

void Eraser::finish(bool succeeded) {
  failed_ = failed_ || !succeeded;
  if (--tasks_ == 0 && !failed_) start();
}

void Eraser::search(const Deletion& deletion) {
  const log_index::Query query{.hashes = {index_->index().hasher().channel(deletion.channel)},
                               .range = {deletion.erased, deletion.number - 1},
                               .limit = kEventsPerErase};
  index_->find(query, [this, self = shared_from_this(), deletion](const Result<BatchRead>& read) {
    if (!read) return finish(false);
    read->numbers ? erase(deletion, *read->numbers, read->range.upto) : scan(deletion, *read);
  });
}

void Eraser::scan(const Deletion& deletion, const BatchRead& read) {
  store_->read(read, [this, self = shared_from_this(), deletion](const Result<BatchPage>& page) {
    if (!page) return finish(false);
    std::vector<std::uint64_t> numbers;
    for (const auto& event : page->batch.events) {
      if (hasChannel(event, deletion.channel)) numbers.push_back(event.id.number);
    }
    erase(deletion, numbers, page->range.upto);
  });
}

/// `numbers` include all of the channel's remaining events up to `upto`.
void Eraser::erase(Deletion deletion, const std::vector<std::uint64_t>& numbers, std::uint64_t upto) {
  const bool is_last = upto + 1 >= deletion.number;
  std::vector<std::string> words{"erase", deletion.channel, is_last ? std::to_string(deletion.number) : "0"};
  for (const auto number : numbers) words.push_back(std::to_string(number));
  auto on_reply = [this, self = shared_from_this(), deletion = std::move(deletion), numbers, upto,
                   is_last](const Result<Reply>& reply) mutable {
    if (!reply) return finish(false);
    const auto handled = static_cast<std::size_t>((*reply)->integer);
    if (handled >= numbers.size() && is_last) return finish(true);
    deletion.erased = handled < numbers.size() ? numbers[handled] - 1 : upto;
    search(deletion);
  };
  store_->call(Script::Erase, words, std::move(on_reply));
}

}  // namespace sse::redis
