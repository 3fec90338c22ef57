#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "channel/runs/mark.h"
#include "sse/result.h"

/// The records of an export file, and their encoding as lines of JSON. docs/internals/formats.md describes the format.
/// All functions: [any]
namespace sse::archive {

/// One step of a cluster's history, or one current value. A plain value.
struct Record {
  enum class Type : std::uint8_t {
    Event,     ///< an ordinary event
    RunStart,  ///< a run begins
    RunChunk,  ///< an event of the channel's open run
    RunEnd,    ///< the channel's run ends
    Deletion,  ///< the channel was deleted, so its earlier records no longer apply
    Gap,       ///< events were lost at this point
    Value,     ///< a current value; values follow all other records
  };

  Type type = Type::Event;
  /// The record's channel. An Event may have several. The list is empty for an Event or a Gap that applies to all
  /// channels.
  std::vector<std::string> channels = {};
  std::string client = {};  ///< Event only: the recipient's client ID, or empty for all subscribers
  bool restricted = false;  ///< Event only: readers need a permission on one of its channels
  std::string id = {};      ///< the publisher's own event ID, or empty
  std::string event = {};
  std::optional<std::string> data = {};  ///< event data; for a RunEnd, why the run did not finish normally
  std::optional<std::uint64_t> retry_ms = {};
  std::string about = {};                          ///< RunStart only: JSON object that describes the run's writer
  std::uint32_t ttl_ms = 0;                        ///< RunStart only: retention after the end; 0 for the default
  channel::Ending ending = channel::Ending::None;  ///< RunEnd only: the ending that readers saw
  std::int64_t ended_ms = 0;                       ///< RunEnd only: Unix time, or 0 if unknown

  /// Returns a *verification*, which states that the channel's open run has lost nothing in the earlier Gap records for
  /// all channels. It is a RunChunk without data, which no writer can create. A version that does not know it skips it
  /// together with its run.
  [[nodiscard]] static Record verification(std::string_view channel);
  [[nodiscard]] bool isVerification() const;

  bool operator==(const Record&) const = default;
};

/// The first line of an export file.
struct Header {
  std::int64_t created_ms = 0;                 ///< Unix time
  std::string node_version = {};               ///< version of the exporting node; informational only
  std::vector<std::string> value_groups = {};  ///< patterns of the channel groups that keep current values

  bool operator==(const Header&) const = default;
};

/// The two `lineOf` functions return one line of JSON, including its line feed.
[[nodiscard]] std::string lineOf(const Header& header);
[[nodiscard]] std::string lineOf(const Record& record);

/// `parseHeader` and `parseRecord` decode a line, and check it by the rules for publishing, so that a record can be
/// appended without further checks. They return Code::InvalidArgument otherwise, also for unknown types and fields.
[[nodiscard]] Result<Header> parseHeader(std::string_view line);
[[nodiscard]] Result<Record> parseRecord(std::string_view line);

}  // namespace sse::archive
