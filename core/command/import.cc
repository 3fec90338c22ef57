#include "command/import.h"

#include <chrono>
#include <csignal>
#include <cstdint>

#include "client/progress.h"

namespace sse::command {
namespace {

constexpr Duration kSignalCheckInterval{50};
constexpr Duration kImportProgressInterval{2'000};

bool isStopRequested() {
  sigset_t pending;
  return ::sigpending(&pending) == 0 && (sigismember(&pending, SIGINT) == 1 || sigismember(&pending, SIGTERM) == 1);
}

}  // namespace

Result<archive::ExportFile> Import::verify(const std::string& path) {
  std::uint64_t records = 0;
  const std::function<std::string()> describe = [&records] { return "verified " + client::counted(records, "record"); };
  const auto on_record = [&](const archive::Record&) {
    ++records;
    return onProgress(describe);
  };
  const auto on_pipe = [this](std::uint64_t bytes) {
    return onProgress([bytes] { return "received " + client::counted(bytes, "byte"); });
  };
  auto file = archive::ExportFile::verify(path, on_record, on_pipe);
  if (!file) return Error{file.error().code, "import: " + file.error().text + "; nothing was written"};
  return file;
}

Result<void> Import::run(archive::ExportFile& file, archive::ImportTarget target) {
  const auto progress = [&](std::uint64_t records) {
    return onProgress([&] {
      if (records == 0) return std::string("waiting for the target");
      return "imported " + std::to_string(records) + " of " + client::counted(file.needs().records, "record");
    });
  };
  archive::Importer importer(std::move(target), file,
                             {.keeps_ids = line_.command_flags.contains("keep-ids"),
                              .allows_eviction = line_.command_flags.contains("allow-eviction"),
                              .progress = progress});
  if (const auto checked = importer.check(); !checked) {
    return Error{checked.error().code, "import: " + checked.error().text + "; nothing was written"};
  }
  const auto written = importer.write();
  if (!written) {
    return Error{Code::System, "import: " + written.error().text +
                                   "; nodes will not serve this incomplete import, so empty the target and try again"};
  }
  report(file, *written);
  return {};
}

Result<void> Import::onProgress(const std::function<std::string()>& describe) {
  const auto now = Clock::now();
  if (now - checked_at_ < kSignalCheckInterval) return {};
  checked_at_ = now;
  if (isStopRequested()) return Error{Code::System, "interrupted"};
  if (now - shown_at_ < kImportProgressInterval) return {};
  shown_at_ = now;
  output_.inform(describe());
  return {};
}

void Import::report(const archive::ExportFile& file, const archive::Importer::Report& written) const {
  const auto& counts = file.inventory().counts();
  const auto leave_out = [this](std::uint64_t count, const std::string& noun, const std::string& reason) {
    if (count > 0) output_.warn("left out " + client::counted(count, noun) + " " + reason);
  };
  leave_out(file.inventory().openRuns().size(), "run", "that had not ended at the time of the export");
  leave_out(counts.incomplete_runs, "run", "with evicted or lost events");
  leave_out(counts.expired_runs, "run", "that had expired");
  leave_out(written.incompatible_events, "event", "that a channel group with \"latest\" does not accept");
  if (written.has_evicted) {
    output_.warn(
        "the target's limits have evicted the oldest imported events; to keep them all, raise the size of its "
        "storage or, with relay, the history options, and import again");
  }
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(Clock::now() - started_at_).count();
  output_.inform("imported " + client::counted(written.events, "event") + " in " + std::to_string(seconds) +
                 " s; the cluster has " + client::counted(counts.values, "current value") + " and " +
                 client::counted(counts.finished_runs, "finished run"));
}

}  // namespace sse::command
