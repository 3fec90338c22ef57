#include "stream/naming.h"

#include <cstdint>
#include <doctest/doctest.h>
#include <memory>
#include <string>
#include <vector>

#include "channel/patterns/selection.h"

namespace sse::stream {
namespace {

channel::EntryRef newsEntryAt(std::uint64_t position) {
  EventView event;
  event.id.origin.fill('a');
  event.id.number = position;
  event.channel = "news";
  event.publisher_id = "own";
  event.body = "data: text\n";
  return channel::Entry::make(event, position);
}

StreamOptions namingOptions(bool names, bool identities) {
  StreamOptions options;
  if (names) options.named = std::make_shared<const channel::Selection>(std::vector<std::string>{"news"});
  options.identities = identities;
  return options;
}

TEST_CASE("streams that request the same comments share the frames of a burst") {
  NamedFrames frames;
  const auto frame_of = [&](const auto& entry) { return frames.get(namingOptions(true, true), entry, entry->block()); };
  const auto first = newsEntryAt(1);
  const auto second = newsEntryAt(2);
  const auto first_frame = frame_of(first);
  const auto second_frame = frame_of(second);
  CHECK(frame_of(first).get() == first_frame.get());
  CHECK(frame_of(second).get() == second_frame.get());
}

TEST_CASE("a cached frame is not used for another event, another block or other comments") {
  NamedFrames frames;
  for (std::uint64_t position = 1; position <= 160; ++position) {
    const auto entry = newsEntryAt(position);
    REQUIRE(entry->hasPlainBlock());
    const auto check = [&](bool names, bool identities, std::string_view block) {
      const auto options = namingOptions(names, identities);
      CHECK(std::string(frames.get(options, entry, block)->block()) == namingLines(options, *entry).append(block));
    };
    check(true, true, entry->block());
    check(false, true, entry->block());
    check(true, true, entry->block());
    check(true, false, entry->block());
    check(true, false, entry->plainBlock());
    check(true, true, entry->block());
  }
}

}  // namespace
}  // namespace sse::stream
