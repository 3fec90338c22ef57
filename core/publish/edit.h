#pragma once

#include <cstdint>
#include <string_view>

#include "channel/runs/runs.h"
#include "channel/submission.h"
#include "publish/shared.h"
#include "sse/channel_protocol.h"
#include "sse/result.h"

/// Converts the Edit of a protocol plugin, a conditional change to a channel, into a journal entry. All
/// functions: [any]
namespace sse::publish {

/// Creates the entry that applies `edit` to `channel`. The journal accepts the entry only if no other Edit has been
/// applied since `state` was read.
///
/// Returns Code::NotFound if the channel does not exist and `edit` does not create it, and Code::TooLarge if
/// `edit.values` exceeds Edit::kMostEdit bytes. Returns Code::AlreadyExists if `edit` adds an event to a channel that
/// has ended, or if this node cannot edit the channel, for example because it has ordinary published events (see
/// ChannelState::isTaken).
///
/// Each Edit carries a key that identifies the preceding Edit (EditMark::follows). An event log stores only the first
/// Edit with a given key, and treats the others as duplicates. If the journal has rejected the stored one, set
/// `bypasses_duplicates`. The key is then derived from the preceding Edit's event number instead of its sequence number
/// in the channel, so the log does not see a duplicate.
[[nodiscard]] Result<channel::EntryRef> entryOfEdit(const Shared& shared, std::string_view channel, const Edit& edit,
                                                    const channel::ChannelState& state,
                                                    bool bypasses_duplicates = false);

/// Returns true if the submitted Edit was not applied because another Edit came first.
[[nodiscard]] bool cameSecond(const channel::Submission& outcome);

}  // namespace sse::publish
