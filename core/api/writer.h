#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/body_cutter.h"
#include "api/node.h"
#include "api/publisher.h"
#include "channel/growth.h"
#include "server/http_server.h"

namespace sse::api {

/// One `PUT /publish/{channel}`: reads its body and appends it to the channel, piece by piece. Owned by the loop's
/// GrowHandler until it is over, and by its calls to the log. Lives on its loop.
///
/// Always holds: each piece begins where the one before has ended, and the client is not read while kMostOnWay pieces
/// are on their way into a log, or while a rate holds it back.
class Writer final : public server::BodyReader, public std::enable_shared_from_this<Writer> {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    Node& node;
    Publisher& publisher;
    server::HttpServer& server;
    net::EventLoop& loop;
  };
  /// What the request asks for.
  struct Terms {
    std::string channel;
    BodyCutter::Kind kind = BodyCutter::Kind::Text;
    std::uint64_t key = 0;   ///< as Mark::key
    std::uint64_t from = 0;  ///< Upload-Offset
    bool renews = false;     ///< `?new=true`
    bool ends = true;        ///< false: `?end=false`
    std::uint32_t timeout_ms = 10'000;
    std::uint32_t ttl_ms = 0;
    std::string about;                                             ///< as Mark::about
    std::string rate_name;                                         ///< of the publisher, for limits.publish_rate
    std::optional<std::chrono::system_clock::time_point> expires;  ///< of its credentials
    std::uint64_t credential = 0;
  };
  static constexpr std::size_t kMostOnWay = 256;

  /// `connection` is held.
  Writer(const Parts& parts, Terms terms, const server::ConnectionId& connection);

  /// Finds out what the channel is, and begins, goes on or refuses.
  void begin();
  /// Call it ten times a second: it finds ends from elsewhere and of credentials, and tells other nodes that the
  /// writer is there.
  void tick();
  /// Ends the request. The channel waits for the writer to come back.
  void refuse(int status, std::string detail);

  [[nodiscard]] bool isOver() const { return state_ == State::Over; }
  [[nodiscard]] std::uint64_t credential() const { return terms_.credential; }

  void onBody(std::string_view bytes) override;
  void onBodyEnd() override;
  void onBodyLost(Lost why) override;

 private:
  enum class State : std::uint8_t {
    Opening,    ///< waits for the log
    Checking,   ///< compares what the channel has of the body, before it takes over from a writer that is connected
    Repeating,  ///< the same with a body that is complete
    Writing,
    Closing,  ///< the last mark is on its way
    Over,
  };
  using Submissions = std::vector<channel::Submission>;

  void decide();
  void resume(const channel::Grown& grown, const channel::Body& body);
  void open(const channel::Grown& grown, channel::Step step);
  void opened(const channel::Submission& submission);
  void work();
  [[nodiscard]] bool skip();
  void write();
  [[nodiscard]] Result<Submissions> cutPieces();
  [[nodiscard]] bool isUnderRate();
  void taken(const Submissions& submissions);
  void close();
  void finish();
  void flow(bool reads);
  void refuseAsRefused(const channel::Submission& submission);
  void refuseAsGone();
  void answer(int status, const std::string& detail);

  [[nodiscard]] channel::Submission next(channel::Step step, const Identity& after = {});
  void advance(std::size_t size);
  template <typename Then>
  void append(Submissions submissions, const Then& then);
  [[nodiscard]] channel::Grown look() const { return parts_.node.journal->history().grown(terms_.channel); }
  [[nodiscard]] std::string_view unread() const { return std::string_view(buffer_).substr(used_); }

  const Parts parts_;
  const Terms terms_;
  const server::ConnectionId connection_;
  BodyCutter cutter_;
  State state_ = State::Opening;
  std::string buffer_;  ///< bytes of the body from `at_` on, behind the first `used_`
  std::size_t used_ = 0;
  std::uint64_t at_ = 0;
  std::optional<std::uint64_t> digest_;  ///< of the body up to `at_`; none: its beginning was not sent
  channel::Body stored_;                 ///< what the channel has of the body
  Identity last_id_;                     ///< of its newest event
  channel::Mark mark_;                   ///< the newest one that this writer has made
  std::shared_ptr<const std::atomic<std::uint64_t>> turn_;  ///< null: it has not been the channel's writer
  std::uint64_t opened_run_ = 0;                            ///< the run that it has written into
  Clock::time_point marked_at_;
  std::size_t on_way_ = 0;
  int tries_ = 0;
  bool recalled_ = false;
  bool reads_ = false;
  bool body_ended_ = false;
  bool held_back_ = false;  ///< by a rate
};

/// The End of the channel's run, which counts whoever writes. `key`: as Mark::key. [any]
[[nodiscard]] channel::EntryRef endOf(std::string_view channel, const channel::Grown& grown, channel::Ending ending,
                                      std::uint64_t key);

}  // namespace sse::api
