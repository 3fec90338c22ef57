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
/// Returns Code::NotFound if the channel does not exist and `edit` does not create it, and Code::TooLarge if the values
/// exceed Edit::kMostEdit. Returns Code::AlreadyExists if ChannelState::isTaken is true, or if `edit` adds an event to
/// a channel that has ended.
///
/// Of all Edits that follow the same Edit, an event log stores only the first and treats the others as duplicates; see
/// EditMark::follows. If the journal has rejected the stored one, set `bypasses_duplicates`. The preceding Edit is then
/// identified by its event number instead of its count, so the log does not see a duplicate.
[[nodiscard]] Result<channel::EntryRef> entryOfEdit(const Shared& shared, std::string_view channel, const Edit& edit,
                                                    const channel::ChannelState& state,
                                                    bool bypasses_duplicates = false);

/// Returns true if the submitted Edit was not applied because another Edit came first.
[[nodiscard]] bool cameSecond(const channel::Submission& outcome);

}  // namespace sse::publish
