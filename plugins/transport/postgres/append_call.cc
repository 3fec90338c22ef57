#include "transport/postgres/append_call.h"

#include <utility>

#include "transport/postgres/link.h"

namespace sse::postgres::transport {
namespace {

constexpr std::size_t kMaxCallEvents = 1'000;
constexpr std::size_t kMaxCallNotices = 200;
constexpr std::size_t kMaxCallBytes = 1 << 20;
constexpr std::size_t kKeyNameSize = 16;

}  // namespace

bool AppendCall::add(const Notice& notice) {
  // Leave room for events, so that a flood of notices cannot stop them.
  if (notice_count_ == kMaxCallNotices || bytes_ >= kMaxCallBytes / 2) return false;
  ++notice_count_;
  bytes_ += notice.text.size();
  notice_kinds_.add(static_cast<std::int64_t>(notice.kind));
  notices_.add(notice.text);
  return true;
}

bool AppendCall::add(const EventView& event) {
  if (event_count_ == kMaxCallEvents || bytes_ >= kMaxCallBytes) return false;
  // The duplicate check sees only the keys and deletions of earlier calls.
  const auto key = event.isPiece() ? std::string_view() : event.idempotency.substr(0, kKeyNameSize);
  if (event.hasMark() && deleted_channels_.contains(event.channel)) return false;
  if (!key.empty() && !used_keys_.insert(key).second) return false;
  if (event.kind == EventKind::DeleteChannel) deleted_channels_.insert(event.channel);

  ++event_count_;
  bytes_ += event.channel.size() + event.more_channels.size() + event.idempotency.size() + event.body.size();
  kinds_.add(static_cast<std::int64_t>(event.kind));
  channels_.add(event.channel);
  channel_lists_.add(event.more_channels);
  clients_.add(event.client);
  publisher_ids_.add(event.publisher_id);
  keys_.add(key);
  idempotencies_.add(event.idempotency);
  bodies_.add(event.body);
  return true;
}

std::vector<Parameter> AppendCall::arguments(Parameter token, std::uint64_t reached) const {
  std::vector<Parameter> all{std::move(token), numberParameter(reached), notice_kinds_.parameter(),
                             notices_.parameter(), kinds_.parameter()};
  for (const auto* column :
       {&channels_, &channel_lists_, &clients_, &publisher_ids_, &keys_, &idempotencies_, &bodies_}) {
    all.push_back(column->parameter());
  }
  return all;
}

}  // namespace sse::postgres::transport
