#pragma once

#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <string>

#include "archive/inventory.h"
#include "archive/record.h"
#include "sse/result.h"

namespace sse::archive {

/// An export file that has been read once and found intact. It stays open, so that it can be read again without keeping
/// its records in memory. Used by one thread, on which all calls block.
class ExportFile {
 public:
  /// What the file requires of the cluster that imports it.
  struct Needs {
    std::uint64_t history_bytes = 0;  ///< total size of the names and data of all events
    std::uint64_t value_bytes = 0;    ///< total size of the event names and data of all current values
    std::uint64_t records = 0;
    bool several_channels = false;
    bool restricted = false;
    bool has_gaps = false;
  };
  /// Receives each record. An error stops the reading.
  using Visitor = std::function<Result<void>(Record& record)>;
  /// Called regularly with the number of bytes that have come from a pipe. An error stops the reading.
  using PipeProgress = std::function<Result<void>(std::uint64_t bytes)>;

  /// Opens and verifies the file; `-` is the standard input. A pipe is copied to an unnamed file in TMPDIR. Returns
  /// Code::InvalidArgument if the file is missing, truncated or damaged. `on_record` is called for each record.
  static Result<ExportFile> verify(const std::string& path, const Visitor& on_record, const PipeProgress& on_pipe);

  /// Reads the records again. Fails at the end if the file has changed since it was verified.
  Result<void> read(const Visitor& visit);

  [[nodiscard]] const Header& header() const { return header_; }
  [[nodiscard]] const Inventory& inventory() const { return inventory_; }
  [[nodiscard]] const Needs& needs() const { return needs_; }

 private:
  using Stream = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

  ExportFile(std::string name, Stream stream);
  void note(const Record& record);

  std::string name_;
  Stream stream_;
  Header header_;
  std::string trailer_;  ///< the file's last line, with its checksum; empty until the file has been read once
  Inventory inventory_;
  Needs needs_;
};

}  // namespace sse::archive
