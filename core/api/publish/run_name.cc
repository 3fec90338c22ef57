#include "api/publish/run_name.h"

#include "http/uri.h"

namespace sse::api {

Result<std::string> runNameIn(std::string_view query) {
  constexpr std::size_t kLongest = 64;
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:";
  const auto given = http::param(query, "run");
  if (!given) return given.error();
  auto name = given->value_or("");
  const bool is_id = !name.empty() && name.size() <= kLongest && name.find_first_not_of(kLetters) == std::string::npos;
  if (*given && !is_id) return invalid("run: expected 1 to 64 characters, each a letter, a digit or one of -_.:");
  return name;
}

/// A substring search of the JSON is safe: run names need no escaping, and quotes in the other values are escaped.
bool isNamed(const channel::Run& run, std::string_view name) {
  return run.begun() && run.about.find(R"("run":")" + std::string(name) + '"') != std::string::npos;
}

}  // namespace sse::api
