#pragma once

#include <functional>
#include <string>
#include <utility>

#include "archive/export_file.h"
#include "archive/importer.h"
#include "base/clock.h"
#include "config/cli.h"
#include "sse/result.h"

namespace sse::command {

/// The command-line interface of `sse-cluster import` and `start --import`: flags, progress, interruption and the final
/// report. Owned by main, which must have blocked SIGINT and SIGTERM. [main]
class Import {
 public:
  /// Each function shows one line to the user.
  struct Output {
    std::function<void(const std::string& text)> inform;
    std::function<void(const std::string& text)> warn;
  };

  Import(const config::CommandLine& line, Output output) : line_(line), output_(std::move(output)) {}

  /// Reads the whole file and checks that it is intact.
  Result<archive::ExportFile> verify(const std::string& path);
  /// Writes the file into the target, and reports what was imported and what was left out.
  Result<void> run(archive::ExportFile& file, archive::ImportTarget target);

 private:
  /// Shows the progress every few seconds. Fails if SIGINT or SIGTERM has arrived.
  Result<void> onProgress(const std::function<std::string()>& describe);
  void report(const archive::ExportFile& file, const archive::Importer::Report& written) const;

  const config::CommandLine& line_;
  const Output output_;
  const Clock::time_point started_at_ = Clock::now();
  Clock::time_point shown_at_ = started_at_;
  Clock::time_point checked_at_ = started_at_;
};

}  // namespace sse::command
