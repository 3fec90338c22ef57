#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "channel/older_events.h"
#include "sse/result.h"

namespace sse::api {

/// A pass over everything that the cluster stores, which produces text in small steps. It does no I/O: it states what
/// it needs from the event log, and its owner fetches that. Owned by Scans, and used by one thread at a time.
class Scan {
 public:
  using LogPage = channel::OlderEvents::Page;
  /// A step ends once it has produced this many bytes.
  static constexpr std::size_t kStepBytes = 256 << 10;

  /// What must happen before the next call of `advance`.
  struct Need {
    enum class Kind : std::uint8_t {
      Nothing,
      CatchUp,  ///< the journal must reach the end of the event log, if there is one
      Page,     ///< the first page of the event log between `after` and `until` must be read
    };
    Kind kind = Kind::Nothing;
    std::uint64_t after = 0;
    std::uint64_t until = 0;
  };
  struct Status {
    bool finished = false;
    unsigned percent = 0;             ///< how much of the history has been read
    std::size_t durable_streams = 0;  ///< number of Durable Streams omitted; final once the scan has finished
    /// Set if retention has evicted unread events: their percentage of the history, rounded up. It is 0 if all of them
    /// were published after the scan started.
    std::optional<unsigned> evicted_percent = {};
  };

  virtual ~Scan() = default;

  [[nodiscard]] virtual Need need() const = 0;
  /// Takes one step, and appends complete lines to `out`. `page` is empty unless one was needed. After
  /// Code::Unavailable the step may be repeated; any other error ends the scan. [worker]
  [[nodiscard]] virtual Result<void> advance(const LogPage& page, std::string& out) = 0;
  [[nodiscard]] virtual Status status() const = 0;
};

}  // namespace sse::api
