#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "archive/file_format.h"
#include "archive/record.h"

namespace sse::archive {

/// One record of each type, with every field in use.
inline std::vector<Record> sampleRecords() {
  using Type = Record::Type;
  return {{.channels = {"news"}, .id = "order 7", .event = "created", .data = "two\nlines \"é\"", .retry_ms = 500},
          {.channels = {"a", "b"}, .restricted = true, .data = ""},
          {.channels = {"a"}, .client = "tab-1", .data = std::string("\xff\0\x01", 3)},
          {.retry_ms = 0},
          {.type = Type::RunStart, .channels = {"chat"}, .about = R"({"run":"r1"})", .ttl_ms = 60'000},
          {.type = Type::RunChunk, .channels = {"chat"}, .event = "delta", .data = "Hel"},
          {.type = Type::RunEnd, .channels = {"chat"}, .data = "why", .ending = channel::Ending::Lost, .ended_ms = 9},
          {.type = Type::Gap},
          {.type = Type::Deletion, .channels = {"a"}},
          {.type = Type::Value, .channels = {"s/1"}, .data = "21"}};
}

inline std::string fileOf(const std::vector<Record>& records) {
  auto text = lineOf(Header{.created_ms = 1, .node_version = "test", .value_groups = {"s/*"}});
  for (const auto& record : records) text += lineOf(record);
  Checksum checksum;
  checksum.add(text);
  return text + checksum.trailer();
}

inline Result<std::vector<Record>> decodeFile(std::string_view text) {
  Decoder decoder;
  std::vector<Record> records;
  while (!text.empty()) {
    const auto line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
    text.remove_prefix(line.size());
    const auto record = decoder.add(line);
    if (!record) return record.error();
    if (*record) records.push_back(**record);
  }
  if (const auto finished = decoder.finish(); !finished) return finished.error();
  return records;
}

}  // namespace sse::archive
