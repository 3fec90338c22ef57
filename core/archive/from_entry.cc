#include "archive/from_entry.h"

#include <string>
#include <variant>

#include <nlohmann/json.hpp>

#include "archive/import_gate.h"
#include "channel/frame.h"
#include "channel/values/value.h"
#include "sse/units.h"

namespace sse::archive {
namespace {

Record emptyRecordOf(Record::Type type, const channel::Entry& entry) {
  Record record{.type = type};
  if (!entry.channel().empty()) record.channels.emplace_back(entry.channel());
  return record;
}

std::optional<std::uint64_t> retryIn(std::string_view body) {
  constexpr std::string_view kField = "retry: ";
  if (body.empty()) return std::nullopt;
  body.remove_suffix(1);
  const auto last_line = body.substr(body.rfind('\n') + 1);
  if (!last_line.starts_with(kField)) return std::nullopt;
  return parseNumber<std::uint64_t>(last_line.substr(kField.size()));
}

Record contentOf(Record::Type type, const channel::Entry& entry) {
  auto record = emptyRecordOf(type, entry);
  record.event = channel::eventNameOf(entry);
  if (channel::hasData(entry.body())) record.data = channel::dataOf(entry.body());
  if (type == Record::Type::RunChunk) return record;
  record.id = entry.publisherId();
  record.retry_ms = retryIn(entry.body());
  return record;
}

Record eventOf(const channel::Entry& entry) {
  // A stored event named `gap` can only come from an earlier import, which stores Gap records that way.
  if (channel::eventNameOf(entry) == "gap") return emptyRecordOf(Record::Type::Gap, entry);
  auto record = contentOf(Record::Type::Event, entry);
  forEachName(entry.moreChannels(), [&record](std::string_view name) { record.channels.emplace_back(name); });
  record.client = entry.client();
  record.restricted = entry.kind() == EventKind::Restricted;
  return record;
}

Record endOf(const channel::Entry& entry, const channel::WriterMark& mark) {
  auto record = emptyRecordOf(Record::Type::RunEnd, entry);
  record.ending = mark.failed ? channel::Ending::Lost : mark.ending;
  record.ended_ms = mark.ended_ms;
  // The text that explains the ending is stored only in the event's data, not in its mark.
  const auto data = nlohmann::json::parse(channel::dataOf(entry.body()), nullptr, false);
  if (const auto detail = data.find("detail"); detail != data.end() && detail->is_string()) {
    record.data = detail->get<std::string>();
  }
  return record;
}

std::optional<Record> stepOfRun(const channel::Entry& entry) {
  const auto parsed = channel::parseMark(entry.idempotency());
  const auto* mark = std::get_if<channel::WriterMark>(&parsed);
  if (mark == nullptr) return std::nullopt;
  if (mark->step == channel::Step::Piece) return contentOf(Record::Type::RunChunk, entry);
  if (mark->step == channel::Step::End) return endOf(entry, *mark);
  if (mark->step != channel::Step::Begin) return std::nullopt;
  auto record = emptyRecordOf(Record::Type::RunStart, entry);
  record.about = mark->about;
  record.ttl_ms = mark->ttl_ms;
  return record;
}

}  // namespace

std::optional<Record> recordOf(const channel::Entry& entry) {
  if (entry.channel() == kImportChannel) return std::nullopt;
  if (entry.kind() == EventKind::Hole) return emptyRecordOf(Record::Type::Gap, entry);
  if (entry.kind() == EventKind::DeleteChannel) return emptyRecordOf(Record::Type::Deletion, entry);
  if (entry.step() != channel::Step::None) return stepOfRun(entry);
  if (!entry.history()) return std::nullopt;
  return eventOf(entry);
}

Record valueRecordOf(const channel::Entry& entry) { return contentOf(Record::Type::Value, entry); }

bool isEdit(const channel::Entry& entry) {
  return entry.step() != channel::Step::None &&
         std::holds_alternative<channel::EditMark>(channel::parseMark(entry.idempotency()));
}

}  // namespace sse::archive
