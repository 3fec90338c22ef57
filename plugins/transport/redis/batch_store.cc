#include "transport/redis/batch_store.h"

#include <algorithm>
#include <deque>
#include <unordered_map>
#include <utility>

#include "sse/pack.h"
#include "transport/redis/batch.h"

namespace sse::redis {
namespace {

/// Owns the memory that the events of a page point into.
struct PageStorage {
  Reply reply;
  std::deque<std::string> names;  ///< EventView::more_channels without the deleted ones
};

std::vector<EventView> decodeItems(const redisReply& items, const Tag& log, log_index::Range range) {
  std::vector<EventView> events;
  for (std::size_t i = 0; i + 2 < itemsOf(items).size(); i += 3) {
    const Identity last{log, unsignedAt(items, i)};
    const auto count = unsignedAt(items, i + 1);
    if (numberAt(items, i + 1) < 0) {
      events.emplace_back(holeAt(last)).body = textAt(items, i + 2);
    } else if (count == 0) {
      decodeRecord(textAt(items, i + 2), last, events);
    } else {
      decodeBatch(textAt(items, i + 2), last, count, events);
    }
  }
  pack::keepBetween(events, range.after, range.upto);
  const auto number = [](const EventView& event) { return event.id.number; };
  if (!std::ranges::is_sorted(events, {}, number)) std::ranges::sort(events, {}, number);
  return events;
}

/// Removes each channel in `deletions` from the events that precede its deletion. Drops events that have no channel
/// left.
void hideDeleted(const redisReply& deletions, std::vector<EventView>& events, PageStorage& storage) {
  std::unordered_map<std::string_view, std::uint64_t> deleted;
  for (const auto* const each : itemsOf(deletions)) deleted[textAt(*each, 0)] = unsignedAt(*each, 1);
  if (deleted.empty()) return;
  std::vector<EventView> visible;
  for (auto event : events) {
    std::string names;
    bool changed = false;
    const auto keep_unless_deleted = [&](std::string_view name) {
      const auto deletion = deleted.find(name);
      if (deletion == deleted.end() || deletion->second <= event.id.number) {
        names.append(name).push_back('\n');
      } else {
        changed = true;
      }
    };
    keep_unless_deleted(event.channel);
    forEachName(event.more_channels, keep_unless_deleted);
    if (names.empty()) continue;
    if (changed) {
      const std::string_view kept = storage.names.emplace_back(std::move(names));
      event.channel = kept.substr(0, kept.find('\n'));
      event.more_channels = kept.substr(event.channel.size() + 1);
    }
    visible.push_back(event);
  }
  events = std::move(visible);
}

Result<BatchPage> batchPageOf(const Reply& reply, const Tag& log) {
  const auto parts = itemsOf(*reply);
  if (parts.empty()) return BatchPage{.too_large = true};
  if (parts.size() != 6) return Error{Code::System, "expected a page of events, got a different reply"};
  const auto storage = std::make_shared<PageStorage>(PageStorage{reply, {}});
  BatchPage page{.range = {unsignedAt(*reply, 0), unsignedAt(*reply, 1)},
                 .evicted = unsignedAt(*reply, 2),
                 .missing = unsignedAt(*reply, 3)};
  page.batch = {decodeItems(*parts[4], log, page.range), storage};
  hideDeleted(*parts[5], page.batch.events, *storage);
  return page;
}

}  // namespace

void BatchStore::call(Script script, const std::vector<std::string>& words, Connection::Done done) const {
  const auto session = session_.lock();
  if (!session) return done(Error{Code::Unavailable, "the connection to Redis has ended"});
  const auto format = std::to_string(kFormat);
  std::vector<std::string_view> all{format, text(log_)};
  all.insert(all.end(), words.begin(), words.end());
  session->call(script, all, std::move(done));
}

void BatchStore::read(const BatchRead& request, std::function<void(Result<BatchPage> page)> done) const {
  std::string flags;
  if (request.direction == log_index::Direction::Backward) flags += 'b';
  if (!request.numbers) flags += 's';
  if (request.hide_deleted) flags += 'h';
  if (request.only_small) flags += 'l';
  std::vector<std::string> words{std::to_string(request.range.after), std::to_string(request.range.upto),
                                 std::to_string(request.request_end), flags};
  if (request.numbers) {
    for (const auto number : *request.numbers) words.push_back(std::to_string(number));
  }
  call(Script::Read, words, [log = log_, done = std::move(done)](const Result<Reply>& reply) {
    done(reply ? batchPageOf(*reply, log) : reply.error());
  });
}

bool hasChannel(const EventView& event, std::string_view channel) {
  bool found = event.channel == channel;
  forEachName(event.more_channels, [&](std::string_view name) { found = found || name == channel; });
  return found;
}

}  // namespace sse::redis
