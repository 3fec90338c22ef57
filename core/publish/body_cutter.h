#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sse/result.h"

namespace sse::publish {

/// Cuts a body that grows into events. Lines and blocks are cut at the same places, however their bytes arrive. Owned
/// by one writer. It does no I/O.
class BodyCutter {
 public:
  enum class Kind : std::uint8_t {
    Text,    ///< an event is what has come, cut between two characters
    Lines,   ///< NDJSON: an event is a line that is not blank
    Blocks,  ///< text/event-stream: an event is `event` and `data` of a block
  };
  /// The first bytes of what has come. Views are valid until the next call, and as long as those bytes.
  struct Cut {
    std::size_t size = 0;                       ///< 0: more has to come first
    std::optional<std::string_view> data = {};  ///< none: the bytes hold no event
    std::string_view event = {};
  };

  /// `most`: bytes of one event.
  BodyCutter(Kind kind, std::size_t most) : kind_(kind), most_(most) {}

  /// `bytes` begin where the last cut ended. `first`: that is the start of the body. `last`: nothing follows them.
  /// Code::TooLarge for a line or block beyond `most`. Code::InvalidArgument for bytes that are not UTF-8, for a name
  /// that no event may have, and for blocks of a server that has failed: bare JSON, `error:`, or a last one whose JSON
  /// breaks off.
  Result<Cut> cut(std::string_view bytes, bool first, bool last);

 private:
  [[nodiscard]] Result<Cut> cutText(std::string_view bytes, bool last) const;
  [[nodiscard]] std::size_t endOf(std::string_view bytes);
  Result<Cut> readBlock(std::string_view block);

  const Kind kind_;
  const std::size_t most_;
  std::size_t searched_ = 0;  ///< bytes in which no line or block ends
  std::string data_;
};

}  // namespace sse::publish
