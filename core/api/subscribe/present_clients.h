#pragma once

#include <string>
#include <vector>

#include "presence/presence.h"
#include "sse/presence.h"

namespace sse::api {

inline constexpr const char* kNoPresence =
    "presence: not enabled for this channel; add the channel to presence.channels, or enable presence for its group";

/// Returns a record of a new subscriber for each channel that has presence enabled. The client ID is left empty. [any]
std::vector<PresentClient> presentIn(const presence::Presence& presence, const std::vector<std::string>& channels);

/// Returns `channels` together with the internal channels that carry their joins and leaves. [any]
std::vector<std::string> withPresence(const presence::Presence& presence, const std::vector<std::string>& channels);

}  // namespace sse::api
