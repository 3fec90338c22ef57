#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "archive/file_format.h"
#include "archive/inventory.h"
#include "client/admin_client.h"
#include "client/progress.h"
#include "command/output_file.h"

namespace sse::command {

/// `sse-cluster export`: downloads an export file, and verifies each line before it is written. The trailer, which
/// marks the file as complete, is written only if all checks pass, so import rejects whatever a failed export left on
/// standard output. Owned by the command and used by its one thread.
class ExportDownload {
 public:
  struct Options {
    std::string path;  ///< the output file, or `-` for standard output
    bool skip_open_runs = false;
    bool skip_durable_streams = false;
    bool accept_incomplete_values = false;
  };

  /// Progress and a summary go to `errors`.
  ExportDownload(Options options, std::ostream& errors);

  /// Downloads the export from `node` and writes the file. Call it only once.
  Result<void> run(client::AdminClient& node);

 private:
  /// The channels whose run has no end in the file.
  struct UnfinishedRuns {
    std::vector<std::string> open;
    std::vector<std::string> cut_off;  ///< the end may have been evicted during the export
  };

  [[nodiscard]] UnfinishedRuns unfinishedRuns() const;
  Result<void> addPage(const client::AdminClient::Page& page);
  [[nodiscard]] Result<void> checkOmissions() const;
  [[nodiscard]] std::string totals() const;
  void printSummary() const;

  const Options options_;
  std::ostream& errors_;
  client::ProgressLines progress_{errors_};
  OutputFile file_{options_.path};
  archive::Decoder decoder_;
  archive::Inventory inventory_;
  std::uint64_t bytes_ = 0;
  std::uint64_t durable_streams_ = 0;
  bool values_incomplete_ = false;
  std::optional<unsigned> evicted_percent_;
};

}  // namespace sse::command
