#pragma once

#include <string>
#include <string_view>

#include "base/fd.h"
#include "sse/result.h"

namespace sse::command {

/// A file that appears under its name only when it is complete, and that only its owner can read. Until `commit`, an
/// earlier file of that name is untouched, and the destructor removes what was written. Used by one thread.
class OutputFile {
 public:
  /// The path `-` means standard output, which is written immediately.
  explicit OutputFile(std::string path) : path_(std::move(path)) {}
  ~OutputFile();
  OutputFile(const OutputFile&) = delete;
  OutputFile& operator=(const OutputFile&) = delete;

  /// Creates a temporary file in the same directory.
  Result<void> open();
  Result<void> write(std::string_view bytes);
  /// Syncs the file, and renames it.
  Result<void> commit();

 private:
  [[nodiscard]] Error systemError(const char* action) const;

  const std::string path_;
  std::string temporary_;  ///< empty unless the temporary file exists
  base::Fd file_;
};

}  // namespace sse::command
