#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "sse/result.h"

/// Errors in this plugin have the form `POINTER: problem`. The JSON Pointer is relative and may be empty, so each
/// caller can put its own location in front. An error in the rules has one such line for each problem. All functions
/// are thread-safe.
namespace sse::schema {

using Json = nlohmann::json;

struct ParseOptions {
  std::size_t max_depth = 0;  ///< maximum nesting depth of arrays and objects
  bool comments = false;
};

/// Parses one JSON value in time proportional to its size. It rejects text on which parsers disagree: duplicate keys,
/// unpaired surrogates, a byte order mark, NUL bytes, and numbers beyond the range of a double.
Result<Json> parseStrictly(std::string_view text, const ParseOptions& options);

/// Prepares UTF-8 text for an error message: shortens it, and replaces control characters.
std::string abbreviated(std::string_view text);
/// `/key`, escaped for a JSON Pointer and abbreviated.
std::string pointerSegment(std::string_view key);
/// The error `: expected EXPECTED, got VALUE`.
Error unexpectedValue(const std::string& expected, const Json& value);
/// Appends each line of `problems` to the lines in `all`, with `location` in front.
void appendProblems(std::string& all, std::string_view location, std::string_view problems);

}  // namespace sse::schema
