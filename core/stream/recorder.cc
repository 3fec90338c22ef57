#include "stream/recorder.h"

#include <cstdint>
#include <memory>
#include <utility>

#include "sse/presence.h"
#include "stream/gap.h"
#include "stream/streamer.h"

namespace sse::stream {

Recorder::Recorder(const Streamer& owner, Metrics& metrics, std::size_t budget)
    : owner_(owner), of_identities_(metrics), of_clients_(metrics) {
  for (const char* reason : kGapReasons) {
    gaps_[reason] =
        &metrics.counter("sse_stream_gap_reasons_total", "gap events sent, by reason", {{"reason", reason}});
  }
  setBudget(budget);
}

void Recorder::setBudget(std::size_t budget) {
  of_clients_.setBudget(budget / 4);
  of_identities_.setBudget(budget - budget / 4);
}

void Recorder::noteOpened(Session& session, std::string_view id) {
  auto& extra = session.extras();
  if (extra.identity.empty() && extra.client.empty()) return;
  extra.trace = std::make_unique<StreamTrace>();
  extra.trace->first_id = id;
}

void Recorder::noteGaps(const Session& session, std::string_view lines) {
  owner_.metrics_.gaps.add();
  if (const auto counter = gaps_.find(gapReasonIn(lines)); counter != gaps_.end()) counter->second->add();
  StreamTrace* trace = traceOf(session);
  if (trace == nullptr) return;
  for (const auto data : gapDataIn(lines)) trace->addGap(data, owner_.nowSeconds());
}

void Recorder::noteClosing(const Session& session, CloseReason reason) {
  const StreamTrace* trace = traceOf(session);
  if (trace == nullptr || owner_.settings().lookup_budget == 0) return;
  if (reason == CloseReason::Expired && trace->revoked) reason = CloseReason::Revoked;
  ClosedStream stream{describe(session), owner_.nowUs(), reason};
  const auto& extra = *session.extra();
  if (!extra.client.empty() && extra.client != extra.identity) of_clients_.add(extra.client, stream);
  if (!extra.identity.empty()) of_identities_.add(extra.identity, std::move(stream));
}

StreamRecord Recorder::describe(const Session& session) const {
  StreamRecord record;
  record.client = session.client();
  if (session.extra() != nullptr) record.identity = session.extra()->identity;
  for (const auto* log : session.logs()) {
    if (isPresenceChannel(log->name())) continue;
    if (++record.channels_total <= StreamRecord::kMaxChannels) record.channels.push_back(log->name());
  }
  record.age_s = owner_.nowSeconds() - session.openedAt();
  if (valuesOf(session) == nullptr) record.last_id = owner_.positionText(owner_.reached(session));
  if (const StreamTrace* trace = traceOf(session)) record.trace = *trace;
  return record;
}

void Recorder::appendClosed(std::vector<ClosedStream>& streams, std::string_view user) const {
  of_identities_.appendTo(streams, user);
  of_clients_.appendTo(streams, user);
}

}  // namespace sse::stream
