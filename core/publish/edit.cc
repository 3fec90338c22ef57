#include "publish/edit.h"

#include <algorithm>

#include "base/tag.h"
#include "channel/frame.h"

namespace sse::publish {
namespace {

Result<void> checkEdit(const Edit& edit, const channel::ChannelState& state, std::string_view values) {
  const auto& run = state.run;
  const bool exists = run.begun() && run.edited;
  if (state.isTaken()) return Error{Code::AlreadyExists, "channel: it already contains ordinary published events"};
  if (!exists && !edit.makes) return Error{Code::NotFound, "channel: it does not exist"};
  if (edit.erases) return {};
  if (!edit.makes && run.ended() && edit.data) return Error{Code::AlreadyExists, "channel: it has ended"};
  if (values.size() > Edit::kMostEdit)
    return Error{Code::TooLarge, "channel: the change stores too much state with the channel"};
  return {};
}

/// Computes EditMark::follows, the key by which an event log detects competing Edits. All versions that share a log
/// must compute the same key. If the log is a single node's file, the bytes are swapped so that the keys sort in event
/// order. A transaction then changes only the last page of the key index, instead of one page per Edit.
std::uint64_t followsOf(const Shared& shared, const channel::ChannelState& state, bool bypasses_duplicates) {
  constexpr std::uint64_t kSpread = 0x9e3779b97f4a7c15;
  if (!state.run.begun()) return base::randomNumber();
  if (shared.log_is_own || bypasses_duplicates) return __builtin_bswap64(state.newest_edit);
  return state.run.id * kSpread + state.run.count;
}

}  // namespace

Result<channel::EntryRef> entryOfEdit(const Shared& shared, std::string_view channel, const Edit& edit,
                                      const channel::ChannelState& state, bool bypasses_duplicates) {
  auto values = channel::valuesText(edit.values);
  if (auto good = checkEdit(edit, state, values); !good) return good.error();
  const auto& run = state.run;
  const bool ends = edit.ends && (edit.makes || !run.ended());
  const auto keep_ms = std::clamp<std::int64_t>(edit.keep.count(), 1000, UINT32_MAX);
  if (shared.hasLog()) {
    values += channel::valuesText({{channel::kKeptUntil, std::to_string((shared.unix_ms() + keep_ms) / 1000)}});
  }
  const channel::EditMark mark{.has_event = edit.data.has_value(),
                               .ends = ends && !edit.erases,
                               .ended = ends || (run.ended() && !edit.makes),
                               .run = edit.makes ? base::randomNumber() | 1U : run.id,
                               .count = edit.makes ? 1 : run.count + 1,
                               .follows = followsOf(shared, state, bypasses_duplicates),
                               .previous_event = edit.makes ? 0 : state.newest_edited_event,
                               .first_edit = edit.makes ? 0 : state.first_edit,
                               .nonce = base::randomNumber(),
                               .keep_ms = static_cast<std::uint32_t>(keep_ms),
                               .read = state.head,
                               .values = values};
  if (edit.erases) return channel::entryOf(channel, mark, EventKind::DeleteChannel, {});
  return channel::entryOf(channel, mark, EventKind::Channel, edit.data ? channel::bodyOfBytes(*edit.data) : "");
}

bool cameSecond(const channel::Submission& outcome) {
  using Outcome = channel::Submission::Outcome;
  return outcome.isLeftOut() || outcome.outcome == Outcome::Conflict || outcome.outcome == Outcome::Repeated;
}

}  // namespace sse::publish
