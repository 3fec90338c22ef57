#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sse/auth.h"
#include "sse/loop.h"
#include "sse/protocol.h"

/// For protocols that keep channels of their own: they change a channel depending on what it is, and read it by number.
/// To an `EventSource`, such a channel is one that grows. No publish and no PUT can write into it.
///
/// A plugin answers with steps, of which each gives the next. All their functions are called on the request's loop,
/// maybe in a later turn. So they never block, and own what they need of the request. A long chain of
/// steps takes several turns. A step must not hold the steps before it: they would be freed by recursion.
namespace sse {

struct Change;
struct Edit;
struct Reading;

/// What the node does next. A Reply ends the request. An Edit may only come from Change::decide.
using Next = std::variant<Reply, Change, Edit, Reading>;

/// A channel at one moment. Valid during the call only. Numbers count the events of all channels, so they have holes.
struct Tail {
  bool exists = false;  ///< an Edit has made it
  bool taken = false;   ///< it has events of publishers instead. It cannot be edited
  bool ended = false;
  std::uint64_t first = 0;  ///< number of the Edit that made it
  std::uint64_t last = 0;   ///< number of its newest event; 0: it has none
  Tag log{};                ///< numbers mean the same for as long as this is the same
  Duration keeps{};         ///< the log drops what is older; 0: there is no log, or it does not say
  /// What Edits have set under this name; empty: nothing.
  std::function<std::string(std::string_view name)> value = {};
  /// The log may have lost events before this number, as when a replica took over; 0: no such loss is known. A node
  /// that starts later may not know of it, so keep it with the next Edit.
  std::uint64_t loss = 0;
  /// Returns true if the log has skipped this number. A client that names it has received an event that was then lost.
  std::function<bool(std::uint64_t number)> is_skipped = [](std::uint64_t) { return false; };
};

/// One step that changes a channel: all of it, or nothing.
struct Edit {
  bool makes = false;                    ///< the channel begins here. What it had before is dropped
  std::optional<std::string> data = {};  ///< of an event: any bytes. An ended channel takes none
  bool ends = false;                     ///< streams of the channel end behind it
  bool erases = false;                   ///< the channel is deleted with its events. Nothing else of the Edit counts
  /// To be kept with the channel: at most kMostEdit bytes at once, and `allowance` in all. An empty value removes its
  /// name. A log drops its oldest Edits, so set in each of them what the channel cannot do without.
  std::map<std::string, std::string> values = {};
  Duration keep = std::chrono::hours(24);  ///< how long nodes keep the channel in memory after this Edit
  /// Gets the Edit's number. After Code::Unavailable the Edit may have been made or not.
  std::function<Next(const Result<std::uint64_t>& number)> then = {};
  /// If the channel's values take more bytes, an Edit with a new name gets Code::LimitReached. Each counts 100 bytes
  /// besides its own. At most kMostAllowance.
  std::size_t allowance = kMostValues;

  static constexpr std::size_t kMostEdit = 16 << 10;
  static constexpr std::size_t kMostValues = 1 << 20;
  static constexpr std::size_t kMostAllowance = 8 << 20;
};

/// Looks at a channel, and perhaps edits it.
///
/// Example: two requests on two nodes find `last` at 7, and each decides on an Edit. One of them is made. `decide` of
/// the other one is called again, and finds that event.
///
/// So `decide` changes nothing by itself. Any other answer than an Edit counts only if the node has all that was stored
/// when the request came; else `decide` is called again. Only a Reading that waits goes by what the node has now.
struct Change {
  std::string channel;
  std::vector<Action> rights;  ///< that the client needs on the channel; the node refuses it otherwise
  std::function<Next(const Tail& tail)> decide;
};

/// What a Reading has found since its last call.
struct Found {
  struct Event {
    std::uint64_t number = 0;
    std::string data;
  };
  std::vector<Event> events = {};
  bool current = false;  ///< no more events are there now
  bool ended = false;    ///< nor will there be
  bool lost = false;     ///< the next events are not kept any more
  bool gone = false;     ///< the channel was deleted or made anew
};

/// Reads events by their numbers. The journal wakes it; nothing polls. It asks for no right: its Change has.
struct Reading {
  /// The events of one channel after the number `after`, up to `last`. That is one of them, such as Tail::last.
  struct Stretch {
    std::string channel;
    std::uint64_t after = 0;
    std::uint64_t last = 0;
  };
  /// At least one, in the order of their numbers. The last one goes on with new events. It is the Change's channel.
  std::vector<Stretch> stretches;
  Duration wait{};  ///< for an event or the end, if there is none. With `more`: until the answer ends
  /// Gets up to about 1 MiB of events, once.
  std::function<Next(const Found& found)> then = {};

  /// In place of `then`: the answer is a stream, with the type, the headers and the first bytes of `head`. `more` gives
  /// its further bytes, as server-sent events. It ends behind a Found that is `ended`, `lost` or `gone`.
  Reply head = {};
  std::function<std::string(const Found& found)> more = {};
  /// With `more`: the answer is an ordinary body of any length, to which the node adds nothing. It has the events up to
  /// the greatest `last`, which is greater than its `after`. The Found with that event is `current`. If the reading
  /// ends before, the connection breaks. HTTP/1.0 cannot show that: there `then` is called instead, with no events.
  bool bare = false;
};

/// A protocol that keeps channels of its own. It needs one order of all events: a single node, or a transport with a
/// log. It gets PUT and DELETE, too.
class SSE_PUBLIC ChannelProtocol : public Protocol {
 public:
  /// Never blocks and never throws. [any] [started]
  virtual Next answer(const ProtocolRequest& request) = 0;

  ChannelProtocol* withChannels() final { return this; }
  /// The node never calls it.
  std::variant<Reply, Publication, Subscription> handle(const ProtocolRequest& /*request*/) final { return Reply{501}; }
};

}  // namespace sse
