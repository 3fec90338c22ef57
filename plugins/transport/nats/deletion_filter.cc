#include "transport/nats/deletion_filter.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <utility>

#include "transport/nats/jetstream.h"
#include "transport/nats/stored_event.h"

namespace sse::nats {
namespace {

/// A page that waits for the server to report which of its events' channels were deleted.
struct PendingPage {
  EventBatch batch;
  std::vector<std::string> channels;
  DeletionFilter::Done done;
  std::size_t requests = 0;
  bool failed = false;
  std::map<std::string_view, std::uint64_t> deletions = {};  ///< the event number of each channel's deletion
  std::deque<std::string> names = {};                        ///< storage for shortened lists of channels

  /// Removes the deleted channels from `event`. Returns false if none of the requested channels remains.
  bool removeDeleted(EventView& event) {
    if (event.more_channels.empty()) return true;
    std::string remaining;
    bool is_wanted = std::ranges::find(channels, kEveryChannel) != channels.end();
    const auto keep = [&](std::string_view name) {
      if (const auto found = deletions.find(name); found != deletions.end() && found->second > event.id.number) return;
      remaining.append(name).append("\n");
      is_wanted = is_wanted || std::ranges::find(channels, name) != channels.end();
    };
    keep(event.channel);
    forEachName(event.more_channels, keep);
    if (remaining.empty() || !is_wanted) return false;
    const std::string_view all = names.emplace_back(std::move(remaining));
    event.channel = all.substr(0, all.find('\n'));
    event.more_channels = all.substr(event.channel.size() + 1);
    return true;
  }
};

void finishPage(const std::shared_ptr<PendingPage>& page) {
  const auto done = std::exchange(page->done, nullptr);
  if (page->failed) return done(std::nullopt);
  if (page->deletions.empty()) return done(std::move(page->batch));
  EventBatch filtered{.events = {}, .storage = page};
  for (auto event : page->batch.events) {
    if (page->removeDeleted(event)) filtered.events.push_back(event);
  }
  done(std::move(filtered));
}

}  // namespace

void DeletionFilter::beginAfter(std::uint64_t number) {
  known_after_ = number;
  std::ranges::fill(newest_, Deletion());
}

void DeletionFilter::add(std::string_view channel, std::uint64_t number) {
  const auto hash = hashOf(channel);
  newest_[hash % kSlots] = {hash, number};
}

std::size_t DeletionFilter::hashOf(std::string_view channel) { return std::hash<std::string_view>()(channel); }

bool DeletionFilter::isKnownDeleted(const EventView& event) const {
  if (event.channel.empty() || !event.more_channels.empty()) return false;
  const auto hash = hashOf(event.channel);
  const Deletion& newest = newest_[hash % kSlots];
  return newest.channel_hash == hash && event.id.number < newest.number;
}

bool DeletionFilter::mayBeDeleted(std::string_view channel, std::uint64_t number) const {
  return number < known_after_ || number < newest_[hashOf(channel) % kSlots].number;
}

void DeletionFilter::apply(EventBatch batch, const std::vector<std::string>& channels, Done done) {
  std::erase_if(batch.events, [this](const EventView& event) { return isKnownDeleted(event); });
  std::map<std::string_view, std::uint64_t> suspects;  // the first event of each channel that may be deleted
  for (const auto& event : batch.events) {
    if (event.more_channels.empty()) continue;
    const auto check = [&](std::string_view name) {
      if (mayBeDeleted(name, event.id.number)) suspects.emplace(name, event.id.number);
    };
    check(event.channel);
    forEachName(event.more_channels, check);
  }
  if (suspects.empty()) return done(std::move(batch));
  const auto page =
      std::make_shared<PendingPage>(PendingPage{std::move(batch), channels, std::move(done), suspects.size()});
  for (const auto& [channel, number] : suspects) {
    const auto request = nextOf(subjectOf(asking_.stream, channel), asking_.layout.sequenceOf(number));
    asking_.ask(asking_.api("STREAM.MSG.GET"), request,
                [page, name = channel, layout = asking_.layout](const Message& response) {
                  const auto next = readFound(response);
                  page->failed = page->failed || (!next && next.error().code != Code::NotFound);
                  if (next && isDeletion(next->message)) page->deletions[name] = layout.numberOf(next->number);
                  if (--page->requests == 0) finishPage(page);
                });
  }
}

}  // namespace sse::nats
