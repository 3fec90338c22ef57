#include "line_file.h"

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

namespace tail {
namespace {

constexpr std::size_t kMaxLines = 100;

std::uint64_t savedOffset(const std::string& path) {
  std::uint64_t offset = 0;
  std::ifstream(path) >> offset;
  return offset;
}

/// Renames a temporary file, so that a crash cannot leave a partial number.
bool saveOffset(const std::string& path, std::uint64_t offset) {
  const auto temporary = path + ".new";
  std::ofstream file(temporary);
  file << offset << '\n';
  file.close();
  std::error_code error;
  if (file) std::filesystem::rename(temporary, path, error);
  return file && !error;
}

}  // namespace

sse::Result<Lines> readLines(const std::string& path, std::optional<std::uint64_t> confirmed) {
  const auto offset_path = path + ".offset";
  const auto saved = savedOffset(offset_path);
  Lines lines{confirmed.value_or(saved), {}};
  if (lines.offset != saved && !saveOffset(offset_path, lines.offset)) {
    return sse::Error{sse::Code::System, "cannot write " + offset_path + "; make its directory writable"};
  }
  std::error_code error;
  const auto size = std::filesystem::file_size(path, error);
  if (error == std::errc::no_such_file_or_directory) return lines;
  std::ifstream file(path, std::ios::binary);
  if (error || !file) return sse::Error{sse::Code::System, "cannot read " + path + "; check its type and permissions"};
  if (size < lines.offset) {
    return sse::Error{sse::Code::System, path + " was truncated; stop the node and remove " + offset_path};
  }
  file.seekg(static_cast<std::streamoff>(lines.offset));
  // A line that ends at the end of the file has no line feed yet, so its writer has not finished it.
  for (std::string text; lines.texts.size() < kMaxLines && std::getline(file, text) && !file.eof();) {
    lines.texts.push_back(std::exchange(text, {}));
  }
  return lines;
}

}  // namespace tail
