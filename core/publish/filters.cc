#include "publish/filters.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "base/utf8.h"
#include "channel/values/value.h"
#include "publish/publication.h"
#include "sse/values.h"

namespace sse::publish {
namespace {

/// A filter's text may quote any bytes of the event. It ends up in JSON, in log lines and in a PostgreSQL table, so it
/// must be UTF-8 without control characters.
std::string printableReason(std::string_view text) {
  std::string printable;
  while (!text.empty()) {
    const std::size_t size = base::utf8Character(text);
    const auto character = size == 0 || base::hasControl(text.substr(0, size)) ? "?" : text.substr(0, size);
    if (printable.size() + character.size() > Filters::kMaxReason) break;
    printable += character;
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return printable;
}

Result<void> checkNewName(const FilterEvent& event, std::string_view name) {
  if (event.type == FilterEvent::Type::RunEnding) return invalid("event: the ending of a run has no name");
  if (name == kRemovalEvent || event.event == kRemovalEvent) {
    return invalid("event: an event cannot be renamed from or to " + std::string(kRemovalEvent));
  }
  if (!base::validUtf8(name)) return invalid("event: expected UTF-8");
  return checkEvent(name);
}

Result<void> checkChanges(const FilterEvent& event, const FilterResult& result, std::size_t max_bytes) {
  if (!event.may_rewrite) return invalid("this kind of event cannot be changed");
  if (result.event) {
    if (auto valid = checkNewName(event, *result.event); !valid) return valid;
  }
  if (!result.data) return {};
  // Conversion from another charset can make the original data larger than the limit.
  if (result.data->size() > std::max(max_bytes, event.data.size())) {
    return Error{Code::TooLarge, "data: expected at most " + std::to_string(max_bytes) + " bytes (limits.body), got " +
                                     std::to_string(result.data->size())};
  }
  if (!base::validUtf8(*result.data)) return invalid("data: expected UTF-8");
  return {};
}

/// Returns true if the data of a removal is empty, a placeholder, or what the node itself would send.
bool isBareRemoval(const FilterEvent& event) {
  const auto data = event.data;
  return data.empty() || data == "null" || data == "{}" || data == channel::removalData(event.channels.front());
}

}  // namespace

Filters::Stage::Stage(const Named& named, Metrics& metrics)
    : name(named.name),
      filter(*named.filter),
      rejected(
          metrics.counter("sse_publish_filter_rejected_total", "events that a filter rejected", {{"filter", name}})),
      rewritten(metrics.counter("sse_publish_filter_rewritten_total", "events whose name or data a filter changed",
                                {{"filter", name}})),
      failed(metrics.counter("sse_publish_filter_failed_total", "events for which a filter threw an exception",
                             {{"filter", name}})) {}

void Filters::start(const Parts& parts) {
  for (const auto& named : parts.filters) stages_.emplace_back(named, parts.metrics);
  max_bytes_ = parts.max_bytes;
  keeps_value_ = parts.keeps_value;
  log_ = &parts.log;
}

Result<Filters::Changes> Filters::check(FilterEvent event) const {
  if (stopped_) return Error{Code::Unavailable, "node: shutting down; publish to another node"};
  Changes changes;
  for (const auto& stage : stages_) {
    auto result = call(stage, event);
    if (!result) return std::move(result).error();
    if (result->event) event.event = changes.event.emplace(*std::move(result->event));
    if (result->data) event.data = changes.data.emplace(*std::move(result->data));
  }
  return changes;
}

Result<FilterResult> Filters::call(const Stage& stage, const FilterEvent& event) const {
  FilterResult result;
  try {
    result = stage.filter.check(event);
  } catch (const std::exception& error) {
    return reportException(stage, error.what());
  } catch (...) {
    return reportException(stage, "an exception of an unknown type");
  }
  if (!result.accepted) {
    stage.rejected.add();
    if (result.reason.empty()) return invalid("filter " + stage.name + ": the event was rejected");
    return invalid(printableReason(result.reason));
  }
  if (result.event == event.event) result.event.reset();
  if (result.data == event.data) result.data.reset();
  if (!result.event && !result.data) return result;
  if (const auto allowed = checkChanges(event, result, max_bytes_); !allowed) {
    stage.rejected.add();
    return Error{allowed.error().code, "filter " + stage.name + ": its change is not allowed: " + allowed.error().text};
  }
  stage.rewritten.add();
  return result;
}

/// The exception's text may contain internal details, so only the log has it.
Error Filters::reportException(const Stage& stage, std::string_view what) const {
  stage.failed.add();
  const auto now = std::chrono::steady_clock::now();
  auto next_log = stage.next_log.load();
  if (now >= next_log && stage.next_log.compare_exchange_strong(next_log, now + kLogInterval)) {
    log_->write(Level::Error, "filter-failed", "a filter threw an exception, so the event was not published",
                {{"filter", stage.name}, {"what", printableReason(what)}});
  }
  return {Code::Unavailable, "filter " + stage.name + ": it failed to check the event; retry later"};
}

bool Filters::removesValue(const FilterEvent& event) const {
  return event.event == kRemovalEvent && event.client.empty() && std::ranges::any_of(event.channels, keeps_value_);
}

Result<channel::EntryRef> Filters::makeFilteredEntry(channel::Draft draft, const Origin& origin) const {
  std::vector<std::string_view> channels;
  if (draft.kind != EventKind::Broadcast) channels.push_back(draft.channel);
  forEachName(draft.more_channels, [&channels](std::string_view name) { channels.push_back(name); });
  const FilterEvent event{.type = origin.type,
                          .channels = channels,
                          .client = draft.client,
                          .id = draft.publisher_id,
                          .event = draft.event,
                          .data = draft.data.value_or(std::string_view()),
                          .identity = origin.identity,
                          .input = origin.input,
                          .sets_retry = draft.retry_ms.has_value()};
  if (removesValue(event)) {
    auto removal = event;
    removal.type = FilterEvent::Type::Removal;
    removal.data = {};
    removal.may_rewrite = false;
    if (const auto accepted = check(removal); !accepted) return accepted.error();
    if (isBareRemoval(event)) return channel::Entry::make(draft);
  }
  const auto changes = check(event);
  if (!changes) return changes.error();
  if (changes->event) draft.event = *changes->event;
  if (changes->data) draft.data = *changes->data;
  return channel::Entry::make(draft);
}

}  // namespace sse::publish
