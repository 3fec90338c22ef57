// Any lines are either rejected, or decode to records that encode to equal records and that an import can convert.
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "archive/inventory.h"
#include "archive/to_entries.h"
#include "base/check.h"
#include "core/archive/sample_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace sse;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)archive::decodeFile(text);

  // A mutated file hardly ever has a valid checksum, so its records are also used without one.
  std::vector<archive::Record> records;
  archive::Inventory inventory(0);
  forEachName(text, [&](std::string_view line) {
    const auto record = archive::parseRecord(line);
    if (!record) return;
    const auto again = archive::parseRecord(archive::lineOf(*record));
    SSE_CHECK(again && *again == *record);
    inventory.add(records.emplace_back(*record));
  });
  archive::EntryConverter converter(inventory,
                                    {true, true, [](std::string_view name) { return name.starts_with("s/"); }});
  archive::EntryConverter::Entries entries;
  for (const auto& record : records) converter.add(record, entries);
  converter.finish(entries);
  return 0;
}
