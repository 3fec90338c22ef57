#pragma once

#include <string>
#include <vector>

#include "presence/presence.h"
#include "sse/presence.h"

namespace sse::api {

inline constexpr const char* kNoPresence =
    "presence: not enabled for this channel; add the channel to presence.channels, or enable presence for its group";

/// The client of a new stream, in each channel whose presence is told; its id is left empty. [any]
std::vector<PresentClient> presentIn(const presence::Presence& presence, const std::vector<std::string>& channels);

/// The channels, and those that carry their joins and leaves. [any]
std::vector<std::string> withPresence(const presence::Presence& presence, const std::vector<std::string>& channels);

}  // namespace sse::api
