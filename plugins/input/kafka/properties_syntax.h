#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sse/result.h"

namespace sse::kafka {

/// One name and value of a properties file, with its escape sequences decoded.
struct PropertyEntry {
  std::string name;
  std::string value;
  std::string raw_value;  ///< before its escape sequences were decoded
  int line = 0;           ///< where the entry starts, counted from 1
};

/// Splits UTF-8 text into entries as `java.util.Properties.load` does, but keeps their order and their duplicates.
///
/// Files for librdkafka have no escape sequences, and a password in them can contain or end with a backslash. If
/// `is_literal` returns true for a name, its value is therefore the rest of the line, unchanged.
///
/// An error names the line, and contains none of its text. [any]
Result<std::vector<PropertyEntry>> parsePropertyEntries(std::string_view text, bool (*is_literal)(const std::string&));

}  // namespace sse::kafka
