#include "channel/runs/posted_events.h"

#include <array>
#include <bit>
#include <cstring>

namespace sse::channel {

void PostedEvents::add(const Identity& event) {
  ++count;
  std::erase_if(newest, [&event](const Identity& each) { return each.origin == event.origin; });
  if (newest.size() == kMaxEpochs) newest.erase(newest.begin());
  newest.push_back(event);
}

std::string PostedEvents::encode() const {
  std::string bytes;
  const auto write = [&bytes](const auto& field) {
    bytes.append(std::bit_cast<std::array<char, sizeof field>>(field).data(), sizeof field);
  };
  write(count);
  for (const auto& event : newest) {
    write(event.origin);
    write(event.number);
  }
  return bytes;
}

PostedEvents PostedEvents::decode(std::string_view bytes) {
  const auto read = [&bytes](auto& field) {
    if (bytes.size() < sizeof field) return false;
    std::memcpy(&field, &bytes.front(), sizeof field);
    bytes.remove_prefix(sizeof field);
    return true;
  };
  PostedEvents posted;
  if (!read(posted.count)) return posted;
  for (Identity event; read(event.origin) && read(event.number);) posted.newest.push_back(event);
  return posted;
}

}  // namespace sse::channel
