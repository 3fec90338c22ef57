#include "command/output_file.h"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

namespace sse::command {

OutputFile::~OutputFile() {
  if (!temporary_.empty()) ::unlink(temporary_.c_str());
}

Error OutputFile::systemError(const char* action) const {
  const auto reason = std::generic_category().message(errno);
  return {Code::System,
          std::string("cannot ") + action + " " + (path_ == "-" ? "standard output" : path_) + ": " + reason};
}

Result<void> OutputFile::open() {
  if (path_ == "-") return {};
  // Renaming would replace a device or a link such as /dev/stdout, instead of writing to it.
  if (struct stat existing{}; ::lstat(path_.c_str(), &existing) == 0 && !S_ISREG(existing.st_mode)) {
    return invalid(path_ + ": expected a new or regular file; to write anywhere else, pass - and redirect the output");
  }
  auto name = path_ + ".partial-XXXXXX";
  file_ = base::Fd(::mkostemp(name.data(), O_CLOEXEC));  // with mode 0600
  if (file_.get() < 0) return systemError("create");
  temporary_ = std::move(name);
  return {};
}

Result<void> OutputFile::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const auto written = ::write(path_ == "-" ? STDOUT_FILENO : file_.get(), bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return systemError("write to");
    if (written > 0) bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

Result<void> OutputFile::commit() {
  if (path_ == "-") return {};
  if (::fsync(file_.get()) != 0) return systemError("write to");
  if (std::rename(temporary_.c_str(), path_.c_str()) != 0) return systemError("create");
  temporary_.clear();
  // Sync the directory to persist the rename. Errors are ignored, because some file systems cannot sync a directory,
  // and the file is complete either way.
  const auto directory = path_.substr(0, path_.rfind('/') + 1) + ".";
  if (const base::Fd opened(::open(directory.c_str(), O_RDONLY | O_CLOEXEC)); opened.get() >= 0) ::fsync(opened.get());
  return {};
}

}  // namespace sse::command
