#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "bench/poller.h"
#include "bench/swarm.h"

namespace sse::bench {

/// Subscribers of HTTP/2: `streams` on each of `connections`, with windows that never close. Checks that every reader
/// gets every event, once and in order, also across a reconnect. Readers are numbered from 0, connection by connection.
class H2Swarm {
 public:
  /// The path that a reader asks for, of less than 127 bytes.
  using PathOf = std::function<std::string(size_t reader)>;

  H2Swarm(Poller& poller, uint16_t port) : poller_(poller), port_(port), buffer_(size_t{256} * 1024) {}
  ~H2Swarm();
  H2Swarm(const H2Swarm&) = delete;
  H2Swarm& operator=(const H2Swarm&) = delete;

  /// Returns when every stream has its answer. Throws std::runtime_error where a connection ends or none comes. Without
  /// `path_of`, all read channel 0.
  void connect(size_t connections, size_t streams, PathOf path_of = {});
  /// Resets the stream of a reader. What is still on its way does not reach the reader.
  void leave(size_t reader);
  /// Opens a new stream for a reader that has left, with the last id that it got.
  void comeBack(size_t reader);
  /// Turns until `total` events were received or are known to be lost; false if nothing comes for seconds.
  bool await(uint64_t total);
  /// Counts as lost what readers still miss of the events before `end`.
  void close(uint64_t end);

  const Tally& tally() const { return tally_; }
  size_t size() const { return readers_.size(); }
  /// The sequence number that a reader expects.
  uint64_t next(size_t reader) const { return readers_[reader].next; }
  uint64_t heartbeats() const { return heartbeats_; }

 private:
  struct Reader {
    uint64_t next = 0;
    size_t stream = 0;  // 0: it is away
    std::string last_id;
  };

  /// One connection: takes frames apart, however reads cut them.
  class Connection final : public Watcher {
   public:
    Connection(H2Swarm& swarm, int fd) : swarm_(swarm), fd_(fd) {}
    void ready(uint32_t events) override;

   private:
    friend class H2Swarm;
    void request(std::string& out, size_t reader);
    std::string_view take(std::string_view bytes);
    void takeFrame(unsigned char type, size_t stream, std::string_view payload);

    H2Swarm& swarm_;
    int fd_;
    std::vector<size_t> reader_of_;  // by stream / 2
    std::string begun_;              // a frame that the last read has cut
  };

  void scan(Reader& reader, std::string_view payload);
  void event(Reader& reader, uint64_t sequence);

  Poller& poller_;
  uint16_t port_;
  PathOf path_of_;
  size_t streams_ = 0;
  uint64_t answered_ = 0;
  uint64_t heartbeats_ = 0;
  Tally tally_;
  std::vector<Reader> readers_;
  std::vector<std::unique_ptr<Connection>> connections_;
  std::vector<char> buffer_;
};

}  // namespace sse::bench
