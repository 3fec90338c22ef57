#pragma once

#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <unistd.h>

namespace sse::test {

/// A file in the system's temporary directory, which is removed with this object.
class TemporaryFile {
 public:
  TemporaryFile(const std::string& name, std::string_view text)
      : path_(std::filesystem::temp_directory_path() / ("sse-jwt-" + std::to_string(::getpid()) + "-" + name)) {
    write(text);
  }
  ~TemporaryFile() { remove(); }
  TemporaryFile(const TemporaryFile&) = delete;
  TemporaryFile& operator=(const TemporaryFile&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }
  /// Truncates the file and writes it in place, as a shell redirection does.
  void write(std::string_view text) const { std::ofstream(path_, std::ios::binary) << text; }
  void append(std::string_view text) const { std::ofstream(path_, std::ios::binary | std::ios::app) << text; }
  void remove() const { ::unlink(path_.c_str()); }

 private:
  std::string path_;
};

}  // namespace sse::test
