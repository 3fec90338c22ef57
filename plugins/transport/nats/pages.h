#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sse/event.h"
#include "sse/messages.h"
#include "transport/nats/connection.h"
#include "transport/nats/deletion_filter.h"
#include "transport/nats/request_window.h"
#include "transport/nats/source.h"

namespace sse::nats {

class Reader;
struct Page;

/// Answers the node's questions for older events. Each client that reads on from page to page has a Reader, which is
/// kept between two of its pages. Owned by the plugin; lives on the control thread. Questions and answers
/// have the numbers of events, and a Reader has those of messages (Layout).
class Pages {
 public:
  using Done = std::function<void(OlderEventsRead)>;

  Pages(Asking asking, Done done) : window_(std::move(asking)), asking_(window_.asking()), done_(std::move(done)) {}

  /// Answers once there is a connection. `newest`: the stream has had a message with this number.
  void read(const OlderEventsWanted& wanted, std::uint64_t newest);
  /// There is a connection, and the stream is `log`. Begins all pages anew that were not read to their end.
  void begin(const Tag& log);
  /// No answer comes any more to what was asked.
  void pause();
  /// The node follows a new log, and will report every deletion after the event `number`.
  void enterLog(std::uint64_t number) { deletions_.beginAfter(number); }
  /// The event `number` has deleted the channel, so what was read ahead of it is discarded.
  void forget(std::string_view channel, std::uint64_t number);

 private:
  struct Open {
    OlderEventsWanted wanted;
    bool beyond = false;  ///< events are wanted that may not exist yet
    std::shared_ptr<Reader> reader = {};
    std::vector<std::uint64_t> found = {};  ///< numbers of events, where `last` asks for them
    bool outdated = false;                  ///< the reader has events of a channel that was deleted since
  };

  /// The message behind which a Reader begins for this question.
  [[nodiscard]] std::uint64_t startOf(const OlderEventsWanted& wanted) const;
  void start(Open& open);
  void readOn(Open& open);
  void arrived(std::uint64_t ticket, Page page);
  void deliver(OlderEventsRead page);
  void count(std::uint64_t ticket, const Page& page);
  void askEnd(const OlderEventsWanted& wanted);
  /// Tells the number before the newest event in the messages `first` to `last`; 0: there is none.
  void findEvent(std::uint64_t ticket, std::uint64_t first, std::uint64_t last);
  void tell(OlderEventsRead answer);
  void askNewest(const OlderEventsWanted& wanted);
  void keep(std::shared_ptr<Reader> reader);

  RequestWindow window_;
  const Asking asking_;
  const Done done_;
  DeletionFilter deletions_{asking_};
  std::map<std::uint64_t, Open> open_;       ///< by ticket
  std::list<std::shared_ptr<Reader>> kept_;  ///< between two pages, the newest last
  Registration forget_;
  std::optional<Tag> log_;  ///< none: there is no connection
};

}  // namespace sse::nats
