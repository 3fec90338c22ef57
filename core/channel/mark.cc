#include "channel/mark.h"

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

constexpr std::size_t kMarkName = 16;

/// Calls `each` with the fields of a mark in their order on the wire. Most marks end before `after`.
template <typename SomeMark, typename Each>
void eachField(SomeMark& mark, const Each& each) {
  each(mark.step), each(mark.ending), each(mark.edits), each(mark.run), each(mark.writer), each(mark.count),
      each(mark.key);
  each(mark.from), each(mark.to), each(mark.digest), each(mark.timeout_ms), each(mark.ttl_ms);
  each(mark.after.origin), each(mark.after.number);
}

/// Logs take the first 16 bytes for the name of an Idempotency-Key. They differ for all marks, except for the Ends that
/// several nodes make for one lost writer: a log stores one of these. So it does of two Edits behind the same one.
std::string_view writeMark(const Mark& mark, std::string& out) {
  out.resize(kLeastMark + sizeof(Identity));
  char* at = out.data();
  const auto put = [&at](const auto& field) {
    std::memcpy(at, &field, sizeof field);
    at += sizeof field;
  };
  const auto kind = static_cast<unsigned>(mark.step) << 2U | static_cast<unsigned>(mark.ending);
  put(mark.edits != Edits::No ? mark.key : mark.run * 0x9e3779b97f4a7c15 + mark.writer);
  put(mark.edits != Edits::No ? 0 : mark.count << 8U | kind);
  eachField(mark, put);
  if (mark.after.number == 0 && mark.about.empty()) out.resize(kLeastMark);
  return out.append(mark.about);
}

/// `[DONE]` is what clients of language models pass over. Any other end has to reach them as an error.
std::string endLines(std::string_view channel, Ending ending) {
  std::string lines = "event: end\ndata: ";
  if (ending == Ending::Done) {
    lines += "[DONE]";
  } else {
    base::appendJsonString(lines.append("{\"channel\":"), channel);
    lines.append(R"(,"reason":")").append(nameOf(ending)).append("\"}");
  }
  return lines.append("\n: ended ").append(nameOf(ending)).append("\n");
}

}  // namespace

std::string_view nameOf(Ending ending) {
  constexpr std::array<std::string_view, 4> kNames{"growing", "done", "lost", "stopped"};
  return kNames.at(static_cast<std::size_t>(ending));
}

Mark markOf(std::string_view idempotency) {
  Mark mark;
  auto rest = idempotency.substr(kMarkName);
  eachField(mark, [&rest](auto& field) {
    if (rest.size() >= sizeof field) rest.copy(reinterpret_cast<char*>(&field), sizeof field);
    rest.remove_prefix(std::min(rest.size(), sizeof field));
  });
  const bool known = mark.ending != Ending::None && mark.ending <= Ending::Stopped;
  if (!known) mark.ending = mark.step == Step::End ? Ending::Stopped : Ending::None;
  mark.about = rest;
  return mark;
}

std::int64_t ageUsOf(const Mark& end) {
  const auto now = base::unixMilliseconds();
  return 1000 * (now - std::clamp<std::int64_t>(parseNumber<std::int64_t>(end.about).value_or(now), 0, now));
}

EntryRef entryOf(std::string_view channel, const Mark& mark, std::string_view event,
                 std::optional<std::string_view> data) {
  if (mark.step == Step::End) {
    const auto now = std::to_string(base::unixMilliseconds());
    auto dated = mark;
    dated.about = now;
    return entryOf(channel, dated, EventKind::Channel, {});
  }
  thread_local std::string room;
  return Entry::make(Draft{EventKind::Channel, channel, {}, {}, writeMark(mark, room), event, data, {}});
}

EntryRef entryOf(std::string_view channel, const Mark& mark, EventKind kind, std::string body) {
  if (mark.step == Step::End) body.append(body.empty() ? "" : "\n").append(endLines(channel, mark.ending));
  std::string room;
  return Entry::make(EventView{kind, {}, 0, channel, {}, {}, writeMark(mark, room), body});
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
