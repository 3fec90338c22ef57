#include "resume/joined_channels.h"

#include <algorithm>
#include <vector>

#include "channel/client_id.h"
#include "channel/history.h"
#include "sse/channel_pattern.h"
#include "sse/presence.h"

namespace sse::resume {

JoinedChannels::JoinedChannels(const channel::Journal& journal, std::span<channel::Log* const> logs, std::uint64_t head,
                               std::string_view client, const ChannelSet* rights)
    : journal_(journal) {
  query_.logs = logs;
  query_.client = client;
  query_.client_hash = channel::hashOfClient(client);
  query_.past_until = head;
  query_.rights = rights;
}

std::optional<std::uint64_t> JoinedChannels::positionOf(const Identity& name) const {
  return journal_.names().positionOf(name);
}

bool JoinedChannels::isCountedByLog() const {
  return followsLog() && std::ranges::none_of(query_.logs, [](const channel::Log* log) {
           return ChannelPattern::isName(log->name()) && log->name() != kEveryChannel;
         });
}

channel::Extent JoinedChannels::extent(std::size_t channel) const {
  return journal_.history().extent(query_.logs[channel]);
}

channel::Extent JoinedChannels::broadcasts() const { return journal_.history().extent(journal_.broadcasts()); }

bool JoinedChannels::misses(std::size_t channel, const Seen& seen) const {
  return journal_.history().misses(query_.logs[channel], seen.numbers());
}

bool JoinedChannels::lacksKept(std::size_t channel) const { return journal_.history().lacksKept(query_.logs[channel]); }

std::uint64_t JoinedChannels::pastUntil(std::uint64_t position) const { return journal_.history().pastUntil(position); }

channel::Newest JoinedChannels::newest(std::size_t count) const {
  std::vector<channel::Log*> counted(query_.logs.begin(), query_.logs.end());
  std::erase_if(counted, [](const channel::Log* log) { return isPresenceChannel(log->name()); });
  auto query = query_;
  query.logs = counted;
  return journal_.history().newest(query, count);
}

std::optional<std::uint64_t> JoinedChannels::oldestWith(std::string_view publisher_id) const {
  return journal_.history().beforePublisherId(query_, publisher_id);
}

std::optional<channel::Run> JoinedChannels::run(std::size_t channel) const {
  const auto& log = *query_.logs[channel];
  if (!log.marked.load(std::memory_order_relaxed)) return std::nullopt;
  auto run = journal_.runs().state(log.name()).run;
  return run.begun() ? std::optional(std::move(run)) : std::nullopt;
}

bool JoinedChannels::missesRun(std::size_t channel) const {
  const auto& log = *query_.logs[channel];
  return log.marked.load(std::memory_order_relaxed) && journal_.runs().missesRun(&log);
}

bool JoinedChannels::isPresence(std::size_t channel) const { return isPresenceChannel(query_.logs[channel]->name()); }

}  // namespace sse::resume
