#include "channel/runs/mark.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include "base/clock.h"
#include "base/json_text.h"
#include "channel/entry.h"
#include "sse/units.h"

namespace sse::channel {
namespace {

static_assert(std::endian::native == std::endian::little, "marks are copied as they lie in memory");

/// A mark as it is stored. What the field `numbers` holds depends on the kind of mark: docs/internals/journal.md has
/// the table.
struct StoredMark {
  enum class Edit : std::uint8_t { No, Values, Event };

  std::array<std::uint64_t, 2> name = {};  ///< event logs deduplicate on this, as on an idempotency key
  Step step = Step::None;
  Ending ending = Ending::None;
  Edit edit = Edit::No;
  std::uint64_t run = 0;
  std::uint64_t writer = 0;
  std::uint64_t count = 0;
  std::uint64_t key = 0;
  std::array<std::uint64_t, 3> numbers = {};
  std::uint32_t timeout_ms = 0;
  std::uint32_t ttl_ms = 0;
  Identity after = {};  ///< omitted from most encoded marks
  std::string_view text = {};
};

constexpr std::uint64_t kFoundBits = 3;
constexpr std::uint64_t kRenewsBit = 4;

/// Calls `each` with the fields before `text`, in their order.
template <typename Stored, typename Each>
void eachField(Stored& mark, const Each& each) {
  each(mark.name);
  each(mark.step);
  each(mark.ending);
  each(mark.edit);
  each(mark.run);
  each(mark.writer);
  each(mark.count);
  each(mark.key);
  each(mark.numbers);
  each(mark.timeout_ms);
  each(mark.ttl_ms);
  each(mark.after.origin);
  each(mark.after.number);
}

std::string_view encodeStored(const StoredMark& mark, std::string& out) {
  out.resize(kShortestMark + sizeof(Identity));
  char* at = out.data();
  eachField(mark, [&at](const auto& field) {
    std::memcpy(at, &field, sizeof field);
    at += sizeof field;
  });
  if (mark.after.number == 0 && mark.text.empty()) out.resize(kShortestMark);
  return out.append(mark.text);
}

StoredMark parseStored(std::string_view bytes) {
  StoredMark mark;
  eachField(mark, [&bytes](auto& field) {
    if (bytes.size() >= sizeof field) std::memcpy(&field, &bytes.front(), sizeof field);
    bytes.remove_prefix(std::min(bytes.size(), sizeof field));
  });
  const bool known = mark.ending != Ending::None && mark.ending <= Ending::Stopped;
  if (!known) mark.ending = mark.step == Step::End ? Ending::Stopped : Ending::None;
  mark.text = bytes;
  return mark;
}

/// Returns the mark's deduplication key. It is unique, except that the Ends which several nodes create for the same
/// writer timeout share a key, so that the event log stores only one of them.
std::array<std::uint64_t, 2> storedNameOf(const WriterMark& mark) {
  constexpr std::uint64_t kSpread = 0x9e3779b97f4a7c15;
  const auto kind = static_cast<unsigned>(mark.step) << 2U | static_cast<unsigned>(mark.ending);
  const auto silent_since = mark.ending == Ending::Lost ? mark.after.number : 0;
  return {mark.run * kSpread + mark.writer + silent_since, mark.count << 8U | kind};
}

std::array<std::uint64_t, 3> storedNumbersOf(const WriterMark& mark) {
  const Basis& basis = mark.basis;
  if (mark.step == Step::Begin) {
    return {basis.read, static_cast<std::uint64_t>(basis.found) | (basis.renews ? kRenewsBit : 0), basis.body};
  }
  if (mark.step == Step::Open || mark.endsFromOutside()) return {mark.failed ? 1U : 0U, basis.bytes, basis.body};
  return {mark.from, mark.to, mark.digest};
}

WriterMark writerMarkOf(const StoredMark& stored) {
  WriterMark mark{.step = stored.step,
                  .ending = stored.step == Step::End ? stored.ending : Ending::None,
                  .run = stored.run,
                  .writer = stored.writer,
                  .count = stored.count,
                  .key = stored.key,
                  .timeout_ms = stored.timeout_ms,
                  .ttl_ms = stored.ttl_ms,
                  .after = stored.after};
  const auto [first, second, third] = stored.numbers;
  if (mark.step == Step::Begin) {
    mark.basis = {.found = static_cast<Basis::Found>(second & kFoundBits),
                  .renews = (second & kRenewsBit) != 0,
                  .read = first,
                  .body = third};
  } else if (mark.step == Step::Open || mark.endsFromOutside()) {
    mark.basis = {.body = third, .bytes = second};
    mark.failed = mark.ending == Ending::Stopped && first == 1;
  } else {
    mark.from = first;
    mark.to = second;
    mark.digest = third;
  }
  if (mark.step == Step::End) {
    const auto space = stored.text.find(' ');
    mark.ended_ms = parseNumber<std::int64_t>(stored.text.substr(0, space)).value_or(0);
    if (space != std::string_view::npos) mark.posted = stored.text.substr(space + 1);
  } else {
    mark.about = stored.text;
  }
  return mark;
}

EditMark editMarkOf(const StoredMark& stored) {
  return {.has_event = stored.edit == StoredMark::Edit::Event,
          .ends = stored.step == Step::End,
          .ended = stored.ending != Ending::None,
          .run = stored.run,
          .count = stored.count,
          .follows = stored.key,
          .previous_event = stored.numbers[0],
          .first_edit = stored.numbers[1],
          .nonce = stored.numbers[2],
          .keep_ms = stored.ttl_ms,
          .read = stored.after,
          .values = stored.text};
}

EntryRef entryWithBody(std::string_view channel, const StoredMark& mark, EventKind kind, std::string_view body) {
  std::string bytes;
  return Entry::make(EventView{kind, {}, 0, channel, {}, {}, encodeStored(mark, bytes), body});
}

/// Returns the SSE lines of an End. LLM clients skip `[DONE]`, but any other ending must reach them as an error.
std::string endLines(std::string_view channel, Ending ending, std::string_view detail = {}) {
  std::string lines = "event: end\ndata: ";
  if (ending == Ending::Done) {
    lines += "[DONE]";
  } else {
    base::appendJsonString(lines.append("{\"channel\":"), channel);
    lines.append(R"(,"reason":")").append(nameOf(ending)).append("\"");
    if (!detail.empty()) base::appendJsonString(lines.append(R"(,"detail":)"), detail);
    lines += '}';
  }
  return lines.append("\n: ended ").append(nameOf(ending)).append("\n");
}

}  // namespace

std::string_view nameOf(Ending ending) {
  constexpr std::array<std::string_view, 4> kNames{"growing", "done", "lost", "stopped"};
  return kNames.at(static_cast<std::size_t>(ending));
}

Mark parseMark(std::string_view idempotency) {
  const auto stored = parseStored(idempotency);
  if (stored.edit == StoredMark::Edit::No) return writerMarkOf(stored);
  if (stored.count == 0) return PauseMark{stored.ttl_ms, stored.key};
  return editMarkOf(stored);
}

Identity predecessorOf(std::string_view idempotency) {
  return stepOf(idempotency) == Step::None ? Identity() : parseStored(idempotency).after;
}

std::string_view postedOf(std::string_view idempotency) {
  if (stepOf(idempotency) != Step::End) return {};
  const auto mark = parseMark(idempotency);
  const auto* end = std::get_if<WriterMark>(&mark);
  return end != nullptr ? end->posted : std::string_view();
}

std::int64_t ageUsOfEnd(std::string_view idempotency) {
  const auto mark = parseMark(idempotency);
  const auto* end = std::get_if<WriterMark>(&mark);
  if (end == nullptr || end->ended_ms <= 0) return 0;
  return 1000 * std::max<std::int64_t>(base::unixMilliseconds() - end->ended_ms, 0);
}

EntryRef entryOf(std::string_view channel, const WriterMark& mark, std::string_view event,
                 std::optional<std::string_view> data) {
  StoredMark stored{.name = storedNameOf(mark),
                    .step = mark.step,
                    .ending = mark.ending,
                    .run = mark.run,
                    .writer = mark.writer,
                    .count = mark.count,
                    .key = mark.key,
                    .numbers = storedNumbersOf(mark),
                    .timeout_ms = mark.timeout_ms,
                    .ttl_ms = mark.ttl_ms,
                    .after = mark.after,
                    .text = mark.about};
  if (mark.step == Step::End) {
    auto text = std::to_string(mark.ended_ms != 0 ? mark.ended_ms : base::unixMilliseconds());
    if (!mark.posted.empty()) text.append(" ").append(mark.posted);
    stored.text = text;
    const auto lines = endLines(channel, mark.failed ? Ending::Lost : mark.ending, data.value_or(""));
    return entryWithBody(channel, stored, EventKind::Channel, lines);
  }
  thread_local std::string bytes;
  return Entry::make(Draft{EventKind::Channel, channel, {}, {}, encodeStored(stored, bytes), event, data, {}});
}

EntryRef entryOf(std::string_view channel, const EditMark& mark, EventKind kind, std::string body) {
  const auto step = mark.has_event ? Step::Piece : Step::Alive;
  const StoredMark stored{.name = {mark.follows, 0},
                          .step = mark.ends ? Step::End : step,
                          .ending = mark.ended ? Ending::Done : Ending::None,
                          .edit = mark.has_event ? StoredMark::Edit::Event : StoredMark::Edit::Values,
                          .run = mark.run,
                          .count = mark.count,
                          .key = mark.follows,
                          .numbers = {mark.previous_event, mark.first_edit, mark.nonce},
                          .ttl_ms = mark.keep_ms,
                          .after = mark.read,
                          .text = mark.values};
  if (mark.ends) body.append(body.empty() ? "" : "\n").append(endLines(channel, Ending::Done));
  return entryWithBody(channel, stored, kind, body);
}

EntryRef entryOf(std::string_view channel, const PauseMark& mark) {
  const StoredMark stored{.name = {mark.nonce, 0},
                          .step = Step::Alive,
                          .edit = StoredMark::Edit::Values,
                          .run = 1,
                          .key = mark.nonce,
                          .ttl_ms = mark.pause_ms};
  return entryWithBody(channel, stored, EventKind::Channel, {});
}

std::string valuesText(const Values& values) {
  std::string text;
  for (const auto& [name, value] : values) {
    for (const auto* part : {&name, &value}) text.append(std::to_string(part->size())).append(1, ':').append(*part);
  }
  return text;
}

Values valuesIn(std::string_view text) {
  const auto take = [&text] {
    const auto colon = std::min(text.find(':'), text.size() - 1);
    const auto part = text.substr(colon + 1, parseNumber<std::size_t>(text.substr(0, colon)).value_or(text.size()));
    text.remove_prefix(colon + 1 + part.size());
    return std::string(part);
  };
  Values values;
  while (!text.empty()) {
    auto name = take();
    values[std::move(name)] = text.empty() ? "" : take();
  }
  return values;
}

std::uint64_t digestOn(std::uint64_t digest, std::string_view bytes) {
  for (const char byte : bytes) digest = (digest ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
  return digest;
}

}  // namespace sse::channel
