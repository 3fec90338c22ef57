#include "archive/export_file.h"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <poll.h>
#include <string_view>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

#include "archive/file_format.h"
#include "archive/line_reader.h"
#include "base/clock.h"

namespace sse::archive {
namespace {

using Stream = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

constexpr std::size_t kReadBytes = std::size_t{256} << 10U;
constexpr int kPipeWaitMs = 100;

Error systemError(const std::string& what) { return {Code::System, what + ": " + std::strerror(errno)}; }

Result<Stream> copyToTemporaryFile(int pipe, const ExportFile::PipeProgress& progress) {
  const char* variable = std::getenv("TMPDIR");
  const std::string folder = variable != nullptr && *variable != '\0' ? variable : "/tmp";
  const auto failed = [&folder] {
    return systemError("cannot copy the input to " + folder + "; set TMPDIR to a writable directory with enough space");
  };
  std::string path = folder + "/sse-cluster-import-XXXXXX";
  Stream copy(::fdopen(::mkstemp(path.data()), "w+b"), std::fclose);
  if (!copy) return failed();
  ::unlink(path.c_str());
  std::string buffer(kReadBytes, '\0');
  for (std::uint64_t copied = 0;;) {
    if (auto reported = progress(copied); !reported) return reported.error();
    // Poll with a timeout so that `progress` can stop the copy. Signals are blocked and would not interrupt a read.
    if (pollfd input{pipe, POLLIN, 0}; ::poll(&input, 1, kPipeWaitMs) <= 0) continue;
    const auto received = ::read(pipe, buffer.data(), buffer.size());
    if (received == 0) break;
    if (received < 0 && errno != EAGAIN && errno != EINTR) return systemError("cannot read the input");
    const auto size = received < 0 ? 0 : static_cast<std::size_t>(received);
    if (std::fwrite(buffer.data(), 1, size, copy.get()) != size) return failed();
    copied += size;
  }
  if (std::fflush(copy.get()) != 0) return failed();
  return copy;
}

Result<Stream> openSeekable(const std::string& path, const ExportFile::PipeProgress& progress) {
  // Without O_NONBLOCK, opening a named pipe would wait for its writer.
  const int file = path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  Stream stream(file < 0 ? nullptr : ::fdopen(file, "rb"), std::fclose);
  struct stat status{};
  if (!stream || ::fstat(file, &status) != 0) return invalid(systemError("cannot be read").text);
  if (S_ISDIR(status.st_mode)) return invalid("expected a file written by sse-cluster export, got a directory");
  if (S_ISREG(status.st_mode)) return stream;
  return copyToTemporaryFile(file, progress);
}

}  // namespace

ExportFile::ExportFile(std::string name, Stream stream)
    : name_(std::move(name)), stream_(std::move(stream)), inventory_(base::unixMilliseconds()) {}

Result<ExportFile> ExportFile::verify(const std::string& path, const Visitor& on_record, const PipeProgress& on_pipe) {
  const auto name = path == "-" ? "standard input" : path;
  auto stream = openSeekable(path, on_pipe);
  if (!stream) return Error{stream.error().code, name + ": " + stream.error().text};
  ExportFile file(name, std::move(*stream));
  const auto verified = file.read([&](Record& record) {
    file.note(record);
    return on_record(record);
  });
  if (!verified) return verified.error();
  return file;
}

Result<void> ExportFile::read(const Visitor& visit) {
  Decoder decoder;
  Result<void> visited;
  bool is_in_body = false;
  LineReader reader(stream_.get());
  auto outcome = reader.forEachLine([&](std::string_view line) -> Result<void> {
    auto record = decoder.add(line);
    if (!record) {
      // A conversion explains neither a wrong header, nor a truncated line, nor text after a valid trailer.
      const bool may_be_garbled = is_in_body && line.ends_with('\n');
      const auto advice = may_be_garbled ? reader.conversionAdvice() : "";
      return invalid(record.error().text + (advice.empty() ? "" : "; " + advice));
    }
    is_in_body = decoder.trailer().empty();
    if (*record) visited = visit(**record);
    return visited;
  });
  if (!visited) return visited;
  if (outcome) outcome = decoder.finish();
  if (outcome && !trailer_.empty() && trailer_ != decoder.trailer()) outcome = invalid("changed while it was imported");
  if (!outcome) return Error{outcome.error().code, name_ + ": " + outcome.error().text};
  header_ = decoder.header();
  trailer_ = decoder.trailer();
  return {};
}

void ExportFile::note(const Record& record) {
  inventory_.add(record);
  ++needs_.records;
  needs_.several_channels = needs_.several_channels || record.channels.size() > 1;
  needs_.restricted = needs_.restricted || record.restricted;
  needs_.has_gaps = needs_.has_gaps || record.type == Record::Type::Gap;
  if (!record.data) return;
  auto& bytes = record.type == Record::Type::Value ? needs_.value_bytes : needs_.history_bytes;
  bytes += record.event.size() + record.data->size();
}

}  // namespace sse::archive
