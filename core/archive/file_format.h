#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "archive/record.h"
#include "sse/result.h"

struct evp_md_ctx_st;

/// The structure of an export file: a header, records, and a trailer that protects both. No class here does I/O.
namespace sse::archive {

/// The longest line that a reader accepts. It has room for an event of 64 MiB whose bytes all need escaping.
inline constexpr std::size_t kMaxLineBytes = std::size_t{400} << 20U;

/// Computes the trailer of a file from the lines before it. Used by one thread at a time.
class Checksum {
 public:
  Checksum();

  /// Adds one or more complete lines, including their line feeds. The first line is the header.
  void add(std::string_view lines);
  /// Returns the last line of the file, which has the number of records and the SHA-256 of everything before it.
  [[nodiscard]] std::string trailer() const;

 private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> digest_;
  std::uint64_t lines_ = 0;
};

/// Decodes and verifies a file line by line. A record may be trusted only after `finish` has succeeded. After an error,
/// the object must not be used again. Used by one thread at a time.
class Decoder {
 public:
  /// Decodes the next line, including its line feed. Returns nullopt for the header and the trailer. Errors are
  /// Code::InvalidArgument, and name the line's number.
  [[nodiscard]] Result<std::optional<Record>> add(std::string_view line);
  /// Returns Code::InvalidArgument unless the trailer has been added.
  [[nodiscard]] Result<void> finish() const;

  /// Valid after the first line.
  [[nodiscard]] const Header& header() const { return header_; }
  /// Returns the trailer, or an empty string if it has not been read. Files with the same trailer have the same
  /// content.
  [[nodiscard]] const std::string& trailer() const { return trailer_; }

 private:
  [[nodiscard]] Result<std::optional<Record>> decode(std::string_view line);

  Checksum checksum_;
  Header header_;
  std::string trailer_;
  std::uint64_t lines_ = 0;
  bool has_values_ = false;
};

}  // namespace sse::archive
