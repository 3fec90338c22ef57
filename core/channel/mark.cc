#include "channel/mark.h"

#include <array>
#include <bit>
#include <cstring>

#include "base/json_text.h"
#include "channel/entry.h"

namespace sse::channel {
namespace {

static_assert(std::endian::native == std::endian::little, "marks are copied as they lie in memory");

constexpr std::size_t kMarkName = 16;

/// Calls `each` with the fields of a mark in their order on the wire. Most marks end before `after`.
template <typename SomeMark, typename Each>
void eachField(SomeMark& mark, const Each& each) {
  each(mark.step), each(mark.ending), each(mark.run), each(mark.writer), each(mark.count), each(mark.key);
  each(mark.from), each(mark.to), each(mark.digest), each(mark.timeout_ms), each(mark.ttl_ms);
  each(mark.after.origin), each(mark.after.number);
}

/// Logs take the first 16 bytes for the name of an Idempotency-Key. They differ for all marks, except for the Ends that
/// several nodes make for one lost writer: a log stores one of these.
std::string_view writeMark(const Mark& mark, std::string& out) {
  out.resize(kLeastMark + sizeof(Identity));
  char* at = out.data();
  const auto put = [&at](const auto& field) {
    std::memcpy(at, &field, sizeof field);
    at += sizeof field;
  };
  put(mark.run * 0x9e3779b97f4a7c15 + mark.writer);
  put(mark.count << 8U | static_cast<unsigned>(mark.step) << 2U | static_cast<unsigned>(mark.ending));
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
    if (rest.size() >= sizeof field) std::memcpy(&field, rest.data(), sizeof field);
    rest.remove_prefix(std::min(rest.size(), sizeof field));
  });
  const bool known = mark.ending != Ending::None && mark.ending <= Ending::Stopped;
  if (!known) mark.ending = mark.step == Step::End ? Ending::Stopped : Ending::None;
  mark.about = rest;
  return mark;
}

EntryRef entryOf(std::string_view channel, const Mark& mark, std::string_view event,
                 std::optional<std::string_view> data) {
  thread_local std::string room;
  const auto bytes = writeMark(mark, room);
  if (mark.step != Step::End) return Entry::make(Draft{EventKind::Channel, channel, {}, {}, bytes, event, data, {}});
  const auto lines = endLines(channel, mark.ending);
  return Entry::make(EventView{EventKind::Channel, {}, 0, channel, {}, {}, bytes, lines});
}

std::uint64_t digestOn(std::uint64_t digest, std::string_view bytes) {
  for (const char byte : bytes) digest = (digest ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
  return digest;
}

}  // namespace sse::channel
