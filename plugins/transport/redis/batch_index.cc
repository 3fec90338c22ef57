#include "transport/redis/batch_index.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sse/units.h"

namespace sse::redis {
namespace {

using log_index::Directory;

BatchRead readOf(const log_index::Candidates& found, log_index::Direction direction) {
  std::vector<std::uint64_t> numbers;
  numbers.reserve(found.locations.size());
  for (const auto& location : found.locations) {
    // Only `?last=N` reads backward, so a backward read can skip the events that `?last=N` does not count.
    if (direction == log_index::Direction::Forward || location.counted) numbers.push_back(location.number);
  }
  return {.range = found.range, .direction = direction, .numbers = std::move(numbers)};
}

}  // namespace

IndexMetrics::IndexMetrics(Metrics& metrics)
    : bytes(metrics.gauge("sse_log_index_bytes", "Memory used by the log's channel index.")),
      blocks(metrics.gauge("sse_log_index_blocks", "Stored blocks of the log's channel index.")),
      condensed(metrics.gauge("sse_log_index_condensed_blocks",
                              "Blocks of the channel index that are slower to search, to save memory.")),
      repairs(metrics.counter("sse_log_index_repairs_total",
                              "Missing or damaged index blocks that were found and are rebuilt from the log.")) {}

BatchIndex::BatchIndex(Host& host, std::shared_ptr<const BatchStore> store, const Layout& layout, std::uint64_t span,
                       std::uint64_t after)
    : host_(host),
      store_(std::move(store)),
      span_(span),
      metrics_(host.metrics()),
      index_(log_index::Hasher(layout.born), span, after) {
  index_.trim(layout.boundary());
}

void BatchIndex::add(std::span<const EventView> events, std::uint64_t upto) {
  for (const auto& event : events) index_.add(event, {.number = event.id.number});
  index_.advance(upto);
  if (index_.hasNextBlock()) work();
}

void BatchIndex::trim(std::uint64_t evicted) {
  evicted_ = std::max(evicted_, evicted);
  index_.trim(evicted);
}

void BatchIndex::resume() {
  failed_ = false;
  work();
}

void BatchIndex::updateMetrics() {
  metrics_.bytes.set(static_cast<std::int64_t>(index_.memoryUsage()));
  metrics_.blocks.set(static_cast<std::int64_t>(index_.blockCount()));
  metrics_.condensed.set(static_cast<std::int64_t>(index_.condensedCount()));
}

/// Starts the next background step. New blocks come before repairs, because they use memory until they are stored.
void BatchIndex::work() {
  if (busy_ || failed_) return;
  updateMetrics();
  if (!listed_) return list();
  if (!damaged_.empty()) {
    return callIndex({"drop", std::to_string(damaged_.front())}, [this](const redisReply&) { damaged_.pop_front(); });
  }
  if (!unloaded_.empty()) return load(unloaded_.front());
  if (auto block = index_.nextBlock()) return store(std::move(*block));
  if (const auto missing = index_.firstMissing()) return rebuild(*missing);
  rebuilt_.reset();
}

/// Runs one background step. `then` may start a further one.
void BatchIndex::callIndex(const std::vector<std::string>& words, Step then) {
  busy_ = true;
  store_->call(Script::Index, words, [this, self = shared_from_this(), then = std::move(then)](const auto& reply) {
    busy_ = false;
    failed_ = !reply;
    if (reply) then(**reply);
    work();
  });
}

void BatchIndex::list() {
  callIndex({"list"}, [this](const redisReply& names) {
    listed_ = true;
    // Load the newest blocks first, because most readers want recent events.
    for (const auto* const name : itemsOf(names)) {
      if (const auto after = parseNumber<std::uint64_t>(textOf(*name))) unloaded_.push_front(*after);
    }
  });
}

void BatchIndex::load(std::uint64_t name) {
  const auto read_start = [this, name](std::size_t size, Step then) {
    callIndex({"read", std::to_string(name), "0", std::to_string(size)}, std::move(then));
  };
  read_start(Directory::kHeaderSize, [this, name, read_start](const redisReply& header) {
    trim(unsignedAt(header, 0));
    const auto size = Directory::encodedSize(textAt(header, 1));
    if (!size) return loaded(name, textAt(header, 1));
    read_start(*size, [this, name](const redisReply& directory) {
      trim(unsignedAt(directory, 0));
      loaded(name, textAt(directory, 1));
    });
  });
}

void BatchIndex::loaded(std::uint64_t name, std::string_view bytes) {
  unloaded_.pop_front();
  auto directory = Directory::decode(index_.hasher(), bytes);
  if (directory && directory->range().after == name) return index_.addBlock(std::move(*directory));
  // A block that was evicted in the meantime is not damaged.
  if (!bytes.empty() || name >= evicted_) reportDamage(name);
  damaged_.push_back(name);
}

/// Stores a block, named by the event number after which it starts. Another node may have stored a block under this
/// name first, so the directory is always read back.
void BatchIndex::store(log_index::Block block) {
  const auto name = block.range.after;
  callIndex({"store", std::to_string(name), std::to_string(block.range.upto), std::move(block.bytes)},
            [this, name](const redisReply& stored) {
              failed_ = stored.integer == 0;
              if (!failed_) unloaded_.push_back(name);
            });
}

void BatchIndex::rebuild(log_index::Range missing) {
  if (!rebuilt_ || rebuilt_->range().after > missing.after) rebuilt_.emplace(index_.hasher(), span_, missing.after);
  rebuilt_->limitMemory(index_.memoryLimit() / 2);
  rebuilt_->dropUpTo(missing.after);
  const auto scanned = rebuilt_->range().upto;
  if (const auto complete = rebuilt_->completeUpTo(); complete || scanned >= missing.upto) {
    return store(rebuilt_->encode(std::min(complete.value_or(missing.upto), missing.upto)));
  }
  busy_ = true;
  store_->read({.range = {scanned, missing.upto}}, [this, self = shared_from_this()](const Result<BatchPage>& page) {
    busy_ = false;
    failed_ = !page;
    if (!page) return;
    for (const auto& event : page->batch.events) rebuilt_->add(event, {.number = event.id.number});
    rebuilt_->advance(page->range.upto);
    trim(page->evicted);
    work();
  });
}

void BatchIndex::reportDamage(std::uint64_t name) {
  metrics_.repairs.add();
  host_.log().write(Level::Warning, "log-index-damaged",
                    "a block of the channel index is missing or damaged, and is rebuilt from the log",
                    {{"after", std::to_string(name)}});
}

void BatchIndex::find(const log_index::Query& query, std::function<void(Result<BatchRead> read)> done) {
  auto plan = index_.plan(query);
  if (plan.scan) return done(BatchRead{.range = plan.range, .direction = query.direction});
  if (plan.slices.empty()) return done(readOf(resolve(index_.hasher(), std::move(plan), {}), query.direction));
  std::vector<std::string> words{"read"};
  for (const auto& slice : plan.slices) {
    words.insert(words.end(),
                 {std::to_string(slice.block.after), std::to_string(slice.offset), std::to_string(slice.size)});
  }
  auto on_lists = [this, self = shared_from_this(), query, plan = std::move(plan),
                   done = std::move(done)](const Result<Reply>& reply) {
    if (!reply) return done(reply.error());
    std::vector<std::string> lists;
    lists.reserve(plan.slices.size());
    for (std::size_t i = 0; i < plan.slices.size(); ++i) lists.emplace_back(textAt(**reply, i + 1));
    const auto found = resolve(index_.hasher(), plan, lists);
    if (!found.damaged) return done(readOf(found, query.direction));
    trim(unsignedAt(**reply, 0));
    const auto blocks = index_.blockCount();
    index_.discard(*found.damaged);
    if (index_.blockCount() < blocks) {
      reportDamage(found.damaged->after);
      damaged_.push_back(found.damaged->after);
      work();
    }
    find(query, done);
  };
  store_->call(Script::Index, words, std::move(on_lists));
}

bool BatchIndex::mayContain(std::string_view channel) const {
  const auto plan = index_.plan({.hashes = {index_.hasher().channel(channel)}, .range = {0, index_.tail().upto}});
  const bool is_complete = !plan.scan && plan.range.upto == index_.tail().upto;
  return !is_complete || !plan.slices.empty() || !plan.locations.empty();
}

}  // namespace sse::redis
