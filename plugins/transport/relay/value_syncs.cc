#include "transport/relay/value_syncs.h"

namespace sse::relay {

bool askForValues(Hub& hub, const Links& links) {
  constexpr Duration kEvery{1'000};
  const auto now = hub.host.loop().now();
  Inbound* next = nullptr;
  Inbound* urgent = nullptr;
  bool is_busy = false;
  bool is_first = false;
  for (const auto* member : links.up()) {
    Inbound& link = *member->inbound();
    const auto& pass = link.valuePass();
    if (!pass.wanted) continue;
    is_first = is_first || !pass.has_ended;
    if (!link.caught()) continue;
    if (pass.urgent && !pass.running) urgent = &link;
    if (now < pass.asked_at + kEvery) {
      is_busy = is_busy || pass.running;
    } else if (!pass.running && (next == nullptr || pass.asked_at < next->valuePass().asked_at)) {
      next = &link;
    }
  }
  if (urgent != nullptr) {
    urgent->wantValues();
  } else if (next != nullptr && !is_busy) {
    next->wantValues();
  }
  return is_first;
}

}  // namespace sse::relay
