// Compares the cost of an event sent as a chunk of a run with that of the same bytes sent as a separate publish.
#include <stdexcept>
#include <string>

#include "bench/publisher.h"
#include "bench/row.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr size_t kEventBytes = 64;
constexpr size_t kTurns = 8;

/// Writes to a channel that has one reader, and accumulates the node's CPU time over all turns.
class Writer {
 public:
  enum class By : uint8_t { Post, Put };

  /// The writer sends `together` events per write, and waits until the reader has them before it sends more.
  Writer(Server& server, size_t channel, By by, size_t together)
      : server_(server),
        by_(by),
        together_(together),
        reader_(poller_, server.port()),
        publisher_(poller_, server.port()) {
    reader_.connect(1, [channel](size_t) { return subscribeRequest(channel); });
    const auto head = " /publish/" + std::to_string(channel) + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: ";
    if (by == By::Post) {
      // As text, which is the cheapest publish: the node does not parse it.
      before_ = "POST" + head + "text/plain\r\nContent-Length: " + std::to_string(kEventBytes) + "\r\n\r\n";
      return;
    }
    publisher_.send("PUT" + head + "application/x-ndjson\r\nTransfer-Encoding: chunked\r\n\r\n", 0);
    static_assert(kEventBytes + 1 == 0x41, "a chunk is one line");
    before_ = "41\r\n";
    behind_ = "\n\r\n";
  }

  void write(double seconds) {
    const int64_t end = nowNs() + static_cast<int64_t>(seconds * 1e9);
    do {
      std::string out;
      for (size_t i = 0; i < together_; ++i)
        out.append(before_).append(dataOf(sequence_++, kEventBytes)).append(behind_);
      publisher_.send(out, by_ == By::Post ? together_ : 0);
      if (!reader_.await(sequence_)) throw std::runtime_error("an event did not reach its subscriber");
      publisher_.drain();
    } while (nowNs() < end);
  }

  void measure(double seconds) {
    const uint64_t before = sequence_;
    Stopwatch watch(server_);
    write(seconds);
    watch.stop();
    cpu_ += watch.serverCpu();
    events_ += sequence_ - before;
  }

  /// Ends the request body, which the node must accept, and returns the CPU time per event in microseconds.
  double finish() {
    if (reader_.tally().wrong() > 0) throw std::runtime_error("events were lost, duplicated or out of order");
    if (by_ == By::Put) publisher_.send("0\r\n\r\n", 1);
    publisher_.drain();
    return cpu_ * 1e6 / static_cast<double>(events_);
  }

 private:
  Server& server_;
  By by_;
  size_t together_;
  Poller poller_;
  Swarm reader_;
  Publisher publisher_;
  std::string before_;  ///< sent before the data of each event
  std::string behind_;
  uint64_t sequence_ = 0;
  uint64_t events_ = 0;
  double cpu_ = 0;
};

/// Measures POST and PUT in alternating turns, on separate channels. The metric names end with `together`.
void compareWays(Server& server, size_t together, double seconds, RowResult& result) {
  const double turn = seconds / kTurns;
  Writer posts(server, 2 * together, Writer::By::Post, together);
  Writer pieces(server, 2 * together + 1, Writer::By::Put, together);
  posts.write(turn);
  pieces.write(turn);
  for (size_t i = 0; i < kTurns; ++i) {
    posts.measure(turn);
    pieces.measure(turn);
  }
  const double publish = posts.finish();
  const double piece = pieces.finish();
  const auto suffix = "_" + std::to_string(together);
  result.metrics["cpu_us_per_publish" + suffix] = publish;
  result.metrics["cpu_us_per_piece" + suffix] = piece;
  result.metrics["cpu_ratio" + suffix] = piece / publish;
}

}  // namespace

RowResult runPieces(Server& server, const Sizes& sizes) {
  RowResult result;
  for (const size_t together : {1U, 32U}) compareWays(server, together, sizes.seconds, result);
  return result;
}

}  // namespace sse::bench
