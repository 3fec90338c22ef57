// Compares a node's current values with the NATS key-value store: memory use, and the cost of reading a snapshot.
#include <charconv>
#include <cstdlib>
#include <stdexcept>
#include <string>
#include <unistd.h>
#include <vector>

#include "bench/engine_server.h"
#include "bench/line_socket.h"
#include "bench/publisher.h"
#include "bench/row.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr size_t kValueBytes = 64;
constexpr size_t kPart = 1'000;  // values per site
constexpr size_t kBatch = 500;
constexpr size_t kPartReads = 5;
constexpr useconds_t kSettleUs = 300'000;

/// Generates names for `count` sensors. Sites are assigned round-robin, so that their values are interleaved.
struct Sensors {
  size_t count;
  char separator;

  size_t sites() const { return count / kPart; }
  std::string all() const { return std::string("sensors") + separator; }
  std::string site(size_t number) const { return all() + std::to_string(number) + separator; }
  std::string name(size_t index) const { return site(index % sites()) + std::to_string(index / sites()); }
};

/// Tracks the values received for names that begin with `prefix`. A wrong or duplicate one throws std::runtime_error.
struct Snapshot {
  Sensors sensors;
  std::string prefix;
  std::vector<bool> seen = std::vector<bool>(sensors.count);
  size_t count = 0;

  void add(const std::string& name, std::string_view data) {
    size_t index = seen.size();
    const auto digits = data.substr(data.find(kMarker) + 1);
    std::from_chars(digits.data(), digits.data() + digits.size(), index);
    if (index >= seen.size() || seen[index] || name != sensors.name(index) || !name.starts_with(prefix) ||
        data != dataOf(index, kValueBytes)) {
      throw std::runtime_error(name + ": expected its value once, got " + std::string(data));
    }
    seen[index] = true;
    ++count;
  }
};

/// A node that retains history for only a few channels, because history is not part of the cost of a current value.
class NodeStore {
 public:
  explicit NodeStore(const Server& model)
      : node_(model.twin({"--channels", R"([{"match":"sensors/*","latest":true}])", "--limits.channels", "1000"})) {}

  const Process& process() const { return node_->process(); }

  void fill(const Sensors& sensors) const {
    Poller poller;
    Publisher publisher(poller, node_->port());
    for (size_t first = 0; first < sensors.count; first += kBatch) {
      std::string body;
      for (size_t index = first; index < first + kBatch; ++index) {
        body += R"({"channel":")" + sensors.name(index) + R"(","data":)" + dataOf(index, kValueBytes) + "}\n";
      }
      publisher.send(
          "POST /publish HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\nContent-Length: " +
              std::to_string(body.size()) + "\r\n\r\n" + body,
          1);
      publisher.drain();
    }
  }

  void read(Snapshot& snapshot) const {
    constexpr std::string_view kName = ": channel ";
    constexpr std::string_view kData = "data: ";
    LineSocket socket(node_->port());
    socket.send("GET /subscribe?match=" + snapshot.prefix + "*&latest=true HTTP/1.1\r\nHost: localhost\r\n\r\n");
    const std::string status(socket.line());
    if (!status.starts_with("HTTP/1.1 200")) throw std::runtime_error("subscribe: expected 200, got " + status);
    std::string name;
    std::string data;
    for (auto line = socket.line(); line != "event: current"; line = socket.line()) {
      if (line.starts_with(kName)) name = line.substr(kName.size());
      if (line.starts_with(kData)) data = line.substr(kData.size());
      if (!line.empty() || name.empty()) continue;
      snapshot.add(name, data);
      name.clear();
    }
  }

 private:
  std::unique_ptr<Server> node_;
};

/// A file-backed NATS bucket with one value per key. Its readers send the same request as a NATS client's watcher.
class NatsStore {
 public:
  explicit NatsStore(int cpu) : server_(Engine::Nats, cpu, "", std::getenv("SSE_NATS_SERVER")) {}

  const Process& process() const { return server_.process(); }

  void fill(const Sensors& sensors) const {
    LineSocket socket(server_.port());
    socket.send(kHello + request("$JS.API.STREAM.CREATE.KV_sensors",
                                 R"({"name":"KV_sensors","subjects":["$KV.sensors.>"],"max_msgs_per_subject":1,)"
                                 R"("storage":"file","discard":"new","allow_rollup_hdrs":true,"deny_delete":true,)"
                                 R"("allow_direct":true})"));
    next(socket);
    for (size_t first = 0; first < sensors.count; first += kBatch) {
      std::string batch;
      for (size_t index = first; index < first + kBatch; ++index) {
        batch += request("$KV." + sensors.name(index), dataOf(index, kValueBytes));
      }
      socket.send(batch);
      for (size_t answers = 0; answers < kBatch; ++answers) next(socket);
    }
  }

  void read(Snapshot& snapshot) {
    const std::string inbox = "watcher." + std::to_string(++watchers_);
    LineSocket socket(server_.port());
    socket.send(kHello + ("SUB " + inbox + " 2\r\n") +
                request("$JS.API.CONSUMER.CREATE.KV_sensors",
                        R"({"stream_name":"KV_sensors","config":{"deliver_policy":"last_per_subject",)"
                        R"("ack_policy":"none","max_deliver":1,"flow_control":true,"idle_heartbeat":5000000000,)"
                        R"("mem_storage":true,"num_replicas":1,"deliver_subject":")" +
                            inbox + R"(","filter_subject":"$KV.)" + snapshot.prefix + R"(>"}})"));
    for (bool current = false; !current;) {
      const Message message = next(socket);
      if (!message.subject.starts_with("$KV.")) continue;
      snapshot.add(message.subject.substr(4), message.data);
      current = message.reply.ends_with(".0");  // the last token is the number of pending messages
    }
  }

 private:
  static constexpr const char* kHello = "CONNECT {\"verbose\":false,\"headers\":true}\r\nSUB answer 1\r\n";

  struct Message {
    std::string subject;
    std::string reply;
    std::string data;
  };

  static std::string request(const std::string& subject, const std::string& body) {
    return "PUB " + subject + " answer " + std::to_string(body.size()) + "\r\n" + body + "\r\n";
  }

  static std::string wordOf(std::string_view line, size_t place) {
    for (; place > 0; --place) line.remove_prefix(line.find(' ') + 1);
    return std::string(line.substr(0, line.find(' ')));
  }

  /// The next message without headers. Answers pings and flow control meanwhile.
  static Message next(LineSocket& socket) {
    for (;;) {
      const auto line = socket.line();
      if (line.starts_with("-ERR")) throw std::runtime_error("nats: " + std::string(line));
      if (line == "PING") socket.send("PONG\r\n");
      const auto reply = wordOf(line, 3);
      if (reply.starts_with("$JS.FC.")) socket.send("PUB " + reply + " 0\r\n\r\n");
      if (!line.starts_with("MSG ")) continue;
      Message message{wordOf(line, 1), reply, std::string(socket.line())};
      if (message.data.find(R"("error")") != std::string::npos) throw std::runtime_error("nats: " + message.data);
      return message;
    }
  }

  EngineServer server_;
  size_t watchers_ = 0;
};

/// Reads the `count` values of `snapshot`, and returns how many microseconds that took.
uint32_t timeRead(auto& store, Snapshot snapshot, size_t count) {
  const int64_t began = nowNs();
  store.read(snapshot);
  if (snapshot.count != count) {
    throw std::runtime_error(snapshot.prefix + ": expected " + std::to_string(count) + " values, got " +
                             std::to_string(snapshot.count));
  }
  return static_cast<uint32_t>((nowNs() - began) / 1'000);
}

void measure(auto store, const Sensors& sensors, const std::string& prefix, RowResult& result) {
  const Process& process = store.process();
  const auto empty = static_cast<double>(process.anonymousBytes());
  const auto bytes_of_each = [&] {
    return (static_cast<double>(process.anonymousBytes()) - empty) / static_cast<double>(sensors.count);
  };
  store.fill(sensors);
  usleep(kSettleUs);
  result.metrics[prefix + "bytes"] = bytes_of_each();

  std::vector<uint32_t> times(kPartReads);
  for (size_t site = 0; site < kPartReads; ++site) times[site] = timeRead(store, {sensors, sensors.site(site)}, kPart);
  result.metrics[prefix + "part_ms"] = percentile(times, 0.5) / 1e3;

  const int64_t before = process.cpuNs();
  result.metrics[prefix + "snapshot_s"] = timeRead(store, {sensors, sensors.all()}, sensors.count) / 1e6;
  result.metrics[prefix + "snapshot_cpu_s"] = static_cast<double>(process.cpuNs() - before) / 1e9;
  result.metrics[prefix + "bytes_after_snapshot"] = bytes_of_each();
}

}  // namespace

RowResult runValues(Server& server, const Sizes& sizes) {
  RowResult result;
  measure(NodeStore(server), {sizes.values, '/'}, "", result);
  measure(NatsStore(server.cpu()), {sizes.values, '.'}, "nats_", result);
  result.tally.received = sizes.values + kPartReads * kPart;
  return result;
}

}  // namespace sse::bench
