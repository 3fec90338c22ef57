// Measures a node with a million streams, which receive heartbeats and events while some of them reconnect. A node with
// a fifth as many streams runs the same workload at the same time, so that background load affects both equally.
#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "bench/h2_swarm.h"
#include "bench/publisher.h"
#include "bench/row.h"
#include "bench/scrape.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr size_t kStreams = 200;  ///< per connection
constexpr size_t kRounds = 8;
constexpr size_t kStride = 32;      ///< with private channels, a round reaches one in this many readers
constexpr size_t kPipelined = 128;  ///< publishes in flight
constexpr double kReconnectsPerSecond = 0.01 / 60;
constexpr int64_t kSecondNs = 1'000'000'000;
constexpr int64_t kStepNs = kSecondNs / 10;

/// Which channels a stream reads.
struct Shape {
  const char* name;
  size_t channels;
  bool own;

  size_t channel(size_t reader, size_t i) const { return (own ? reader * channels : 0) + i % channels; }
  std::string path(size_t reader) const {
    std::string text = "/subscribe";
    for (size_t i = 0; i < channels; ++i)
      text += (i == 0 ? "?channel=" : "&channel=") + std::to_string(channel(reader, i));
    return text;
  }
};

constexpr std::array<Shape, 3> kShapes{{{"one", 1, false}, {"shared", 3, false}, {"own", 3, true}}};

/// A fresh node with its readers and its publisher.
class Audience {
 public:
  Audience(Poller& poller, const Server& like, const Shape& shape, size_t connections, size_t heartbeat_s)
      : poller_(poller),
        shape_(shape),
        server_(like.twin({"--limits.channels", "4000000", "--stream.heartbeat", std::to_string(heartbeat_s) + "s"})),
        empty_bytes_(server_->process().anonymousBytes()),
        swarm_(poller, server_->port()),
        due_(connections * kStreams) {
    swarm_.connect(connections, kStreams, [&shape](size_t reader) { return shape.path(reader); });
  }

  /// Broadcasts an event, so that the heartbeat interval of every stream starts now, regardless of when it connected.
  void greet() {
    publisher_.emplace(poller_, server_->port());
    std::string request;
    requests_.append(request, 0, 0);
    publisher_->send("POST /channel" + request.substr(request.find(" HTTP/")), 1);
    std::ranges::fill(due_, 1);
    all_due_ = due_.size();
    await();
  }

  void beginMeasuring() {
    began_ns_ = nowNs();
    began_cpu_ns_ = server_->process().cpuNs();
    began_heartbeats_ = swarm_.heartbeats();
  }

  /// Reconnects the disconnected readers, then disconnects enough others to sustain kReconnectsPerSecond (at least
  /// one).
  void reconnect() {
    comeBack();
    constexpr size_t kPrime = 7'919;
    const double seconds = static_cast<double>(nowNs() - began_ns_) / kSecondNs;
    do {
      swarm_.leave(away_.emplace_back(++reconnects_ * kPrime % swarm_.size()));
    } while (static_cast<double>(reconnects_) < seconds * kReconnectsPerSecond * static_cast<double>(swarm_.size()));
  }

  /// Publishes while some readers are disconnected, and waits until the others have received their events.
  void round(size_t number) {
    reconnect();
    if (shape_.own) {
      publishToSome(number);
    } else {
      std::string out;
      requests_.append(out, shape_.channel(0, number), due_.front());
      publisher_->send(out, 1);
      for (auto& due : due_) ++due;
      all_due_ += due_.size();
    }
    await();
  }

  /// Reconnects all readers and returns the tally of what they have received.
  Tally finish() {
    comeBack();
    await();
    Tally tally = swarm_.tally();
    for (size_t reader = 0; reader < due_.size(); ++reader) tally.lost += lacks(reader);
    return tally;
  }

  /// Returns true once there has been one heartbeat per stream. Streams that have reconnected are not waited for,
  /// because reconnecting restarts their heartbeat interval.
  bool hadHeartbeats() const { return heartbeats() + reconnects_ >= swarm_.size(); }
  uint64_t heartbeats() const { return swarm_.heartbeats() - began_heartbeats_; }
  size_t reconnects() const { return reconnects_; }
  double cpuUs() { return static_cast<double>(server_->process().cpuNs() - began_cpu_ns_) / 1e3; }
  double events() const { return static_cast<double>(all_due_ - due_.size()); }

  /// Returns the memory per stream, excluding retained events, which have their own budget.
  double bytesPerStream() {
    const auto grown = static_cast<double>(server_->process().anonymousBytes() - empty_bytes_);
    return (grown - metricOf(server_->healthPort(), "sse_channel_bytes")) / static_cast<double>(swarm_.size());
  }

 private:
  void comeBack() {
    for (const size_t reader : away_) swarm_.comeBack(reader);
    away_.clear();
  }

  void publishToSome(size_t number) {
    for (size_t reader = number; reader < due_.size();) {
      std::string out;
      size_t count = 0;
      for (; count < kPipelined && reader < due_.size(); ++count, reader += kStride) {
        requests_.append(out, shape_.channel(reader, number), due_[reader]++);
      }
      publisher_->send(out, count);
      publisher_->drain();
      all_due_ += count;
    }
  }

  uint64_t lacks(size_t reader) const { return due_[reader] - std::min<uint64_t>(swarm_.next(reader), due_[reader]); }

  void await() {
    uint64_t total = all_due_;
    for (const size_t reader : away_) total -= lacks(reader);
    swarm_.await(total);
    publisher_->drain();
  }

  Poller& poller_;
  const Shape& shape_;
  std::unique_ptr<Server> server_;
  uint64_t empty_bytes_;
  H2Swarm swarm_;
  PublishRequests requests_{ServerKind::Ours, 64};
  std::optional<Publisher> publisher_;  ///< created after the readers connect, as an idle connection would time out
  std::vector<uint8_t> due_;            ///< events that were published for each reader
  uint64_t all_due_ = 0;
  std::vector<size_t> away_;
  size_t reconnects_ = 0;
  int64_t began_ns_ = 0;
  int64_t began_cpu_ns_ = 0;
  uint64_t began_heartbeats_ = 0;
};

/// Waits without publishing until every stream has received a heartbeat.
void keepSilent(Poller& poller, Audience& few, Audience& many, size_t heartbeat_s) {
  const int64_t limit = nowNs() + static_cast<int64_t>(heartbeat_s + 10) * kSecondNs;
  while (!few.hadHeartbeats() || !many.hadHeartbeats()) {
    if (nowNs() > limit) throw std::runtime_error("only " + std::to_string(many.heartbeats()) + " heartbeats came");
    few.reconnect();
    many.reconnect();
    for (const int64_t end = nowNs() + kStepNs; nowNs() < end;) poller.turn(10);
  }
}

void measure(const Server& server, const Shape& shape, const Sizes& sizes, RowResult& result) {
  const auto metric = [&](const char* name) -> double& { return result.metrics[shape.name + std::string(name)]; };
  Poller poller;
  Audience many(poller, server, shape, sizes.million, sizes.heartbeat_s);
  Audience few(poller, server, shape, sizes.million / 5, sizes.heartbeat_s);
  for (Audience* each : {&many, &few}) each->greet();
  for (Audience* each : {&many, &few}) each->beginMeasuring();
  keepSilent(poller, few, many, sizes.heartbeat_s);
  const double silent_us = many.cpuUs();
  const double few_silent_us = few.cpuUs();
  metric("_us_per_heartbeat") = silent_us / static_cast<double>(many.heartbeats());
  for (size_t number = 0; number < kRounds; ++number) {
    for (Audience* each : {&many, &few}) each->round(number);
  }
  for (Audience* each : {&many, &few}) {
    const Tally tally = each->finish();
    result.tally.received += tally.received;
    result.tally.lost += tally.lost;
    result.tally.repeated += tally.repeated;
    result.tally.disordered += tally.disordered;
  }
  metric("_cpu_ratio") = many.cpuUs() / many.events() / (few.cpuUs() / few.events());
  metric("_us_per_event") = (many.cpuUs() - silent_us) / many.events();
  metric("_base_us_per_event") = (few.cpuUs() - few_silent_us) / few.events();
  metric("_reconnects") = static_cast<double>(many.reconnects());
  metric("_bytes") = many.bytesPerStream();
}

}  // namespace

RowResult runMillion(Server& server, const Sizes& sizes) {
  RowResult result;
  for (const Shape& shape : kShapes) measure(server, shape, sizes, result);
  return result;
}

}  // namespace sse::bench
