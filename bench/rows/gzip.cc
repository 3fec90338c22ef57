// Measures the savings and cost of gzip by sending the same documents through nodes with and without compression.
#include <array>
#include <cstdio>
#include <deque>
#include <filesystem>
#include <fstream>
#include <random>
#include <stdexcept>
#include <string>
#include <sys/socket.h>
#include <unistd.h>
#include <vector>
#include <zlib.h>

#include <nlohmann/json.hpp>

#include "bench/side.h"

namespace sse::bench {

namespace {

constexpr size_t kDocumentBytes = 4000;
constexpr size_t kDictionaryBytes = 600;
// Only one in this many readers decompresses its stream. If all did, the gzip readers would be busier, which would make
// them cheaper for the node to wake.
constexpr size_t kCheckEvery = 50;
constexpr double kHeaderBytes = 83;  // IP, TCP, TLS and HTTP/2 overhead of an event that is sent alone

/// Generates shop orders as JSON. IDs, hashes, times and numbers are random, and names come from short word lists.
class Order {
 public:
  /// Adds items until the order's size is about `bytes`.
  static std::string make(uint64_t seed, size_t bytes) {
    Order random(seed);
    Json order = random.head();
    for (size_t size = order.dump().size(), last = 0; size + last / 2 < bytes; size += last) {
      order["items"].push_back(random.item());
      last = order["items"].back().dump().size() + 1;
    }
    return order.dump();
  }

 private:
  using Json = nlohmann::ordered_json;

  explicit Order(uint64_t seed) : random_(seed) {}

  Json head() {
    const auto name = pick({"anna", "ben", "carla", "deniz", "emil", "fatima", "goran", "hana", "ivo", "julia"});
    return {{"id", uuid()},
            {"status", pick({"created", "paid", "packed", "shipped", "delivered", "returned"})},
            {"created_at", time()},
            {"updated_at", time()},
            {"customer", {{"id", uuid()}, {"name", name}, {"email", name + hex(4) + "@example.org"}}},
            {"shipping",
             {{"carrier", pick({"post", "courier", "freight"})}, {"tracking", hex(16)}, {"zip", below(99'999)}}},
            {"items", Json::array()}};
  }

  Json item() {
    const auto colour = pick({"black", "white", "grey", "navy", "olive", "red", "sand", "teal"});
    const auto material = pick({"cotton", "steel", "oak", "leather", "glass", "wool", "bamboo", "ceramic"});
    const auto thing = pick({"lamp", "chair", "jacket", "kettle", "backpack", "shelf", "blanket", "bottle", "desk",
                             "mirror", "basket", "clock", "pillow", "tray", "stool", "vase"});
    const auto quantity = 1 + below(5);
    const auto cents = 199 + below(30'000);
    return {{"sku", "SKU-" + std::to_string(100'000 + below(900'000))},
            {"name", colour + " " + material + " " + thing},
            {"quantity", quantity},
            {"unit_price", {{"amount", cents}, {"currency", "EUR"}}},
            {"total", {{"amount", cents * quantity}, {"currency", "EUR"}}},
            {"in_stock", below(5) > 0},
            {"warehouse", pick({"north", "south", "east", "west"})},
            {"image", "https://cdn.example.org/products/" + hex(12) + ".jpg"},
            {"reserved_at", time()}};
  }

  uint64_t below(uint64_t end) { return random_() % end; }
  std::string pick(std::initializer_list<const char*> words) { return words.begin()[below(words.size())]; }
  std::string hex(size_t digits) {
    std::string text(digits, '0');
    for (char& digit : text) digit = "0123456789abcdef"[below(16)];
    return text;
  }
  std::string uuid() {
    std::string text = hex(36);
    for (const size_t at : {8U, 13U, 18U, 23U}) text[at] = '-';
    return text;
  }
  /// Returns a random timestamp within one fixed day.
  std::string time() {
    const auto ms = static_cast<unsigned>(below(86'400'000));
    std::array<char, 32> text{};
    std::snprintf(text.data(), text.size(), "2026-03-14T%02u:%02u:%02u.%03uZ", ms / 3'600'000, ms / 60'000 % 60,
                  ms / 1000 % 60, ms % 1000);
    return text.data();
  }

  std::mt19937_64 random_;
};

struct OrderRequests {
  static void append(std::string& out, size_t channel, uint64_t sequence) {
    const auto body = Order::make(sequence, kDocumentBytes);
    out += "POST /publish/" + std::to_string(channel) + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/plain\r\n";
    out += "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
  }
};

/// One subscriber that accepts gzip. It counts bytes; while it `checks`, it also keeps the text of its stream.
class OrderReader final : public Watcher {
 public:
  OrderReader(Poller& poller, uint16_t port, uint64_t& bytes) : fd_(connectTo(port)), bytes_(bytes) {
    if (inflateInit2(&z_, 16 + MAX_WBITS) != Z_OK) throw std::runtime_error("gzip: cannot initialize zlib");
    sendAll(fd_, "GET /subscribe/0 HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: gzip\r\n\r\n");
    poller.add(fd_, EPOLLIN, *this);
  }
  ~OrderReader() {
    inflateEnd(&z_);
    closeHard(fd_);
  }
  OrderReader(const OrderReader&) = delete;
  OrderReader& operator=(const OrderReader&) = delete;

  void ready(uint32_t) override {
    static std::array<char, 65'536> buffer;
    const ssize_t got = recv(fd_, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (got <= 0) throw std::runtime_error("gzip: a stream ended unexpectedly");
    bytes_ += static_cast<size_t>(got);
    own_bytes += static_cast<size_t>(got);
    if (!checks) return;
    raw_.append(buffer.data(), static_cast<size_t>(got));
    if (!open_) takeHead();
    while (open_ && takeChunk()) continue;
  }

  bool checks = true;
  uint64_t own_bytes = 0;
  std::string text;

 private:
  void takeHead() {
    const size_t end = raw_.find("\r\n\r\n");
    open_ = end != std::string::npos;
    gzip_ = raw_.find("Content-Encoding: gzip") < end;
    if (open_) raw_.erase(0, end + 4);
  }

  bool takeChunk() {
    const size_t line = raw_.find("\r\n");
    const size_t size = line == std::string::npos ? 0 : std::stoul(raw_, nullptr, 16);
    if (size == 0 || raw_.size() < line + size + 4) return false;
    text += gzip_ ? unpack(raw_.substr(line + 2, size)) : raw_.substr(line + 2, size);
    raw_.erase(0, line + size + 4);
    return true;
  }

  std::string unpack(std::string bytes) {
    std::string out(2 * kDocumentBytes, '\0');
    z_.next_in = reinterpret_cast<Bytef*>(bytes.data());
    z_.avail_in = static_cast<uInt>(bytes.size());
    z_.next_out = reinterpret_cast<Bytef*>(out.data());
    z_.avail_out = static_cast<uInt>(out.size());
    if (inflate(&z_, Z_SYNC_FLUSH) != Z_OK || z_.avail_in > 0)
      throw std::runtime_error("gzip: a stream cannot be decompressed");
    return out.erase(out.size() - z_.avail_out);
  }

  int fd_;
  uint64_t& bytes_;
  z_stream z_{};
  std::string raw_;
  bool open_ = false;
  bool gzip_ = false;
};

/// The subscribers of a Side. All of them verify the first event. After that, a sample verifies every event, and the
/// others only have to receive the same number of bytes.
class OrderReaders {
 public:
  OrderReaders(Poller& poller, uint16_t port, size_t count) : poller_(poller) {
    while (readers_.size() < count) {
      const auto& reader = readers_.emplace_back(poller, port, bytes_);
      checking_.push_back(&readers_.back());
      wait([&] { return !reader.text.empty(); });
    }
  }

  /// Waits for `total` deliveries over all readers. Throws std::runtime_error if an event is missing or wrong.
  bool await(uint64_t total) {
    const auto data = "\ndata: " + Order::make(total / size() - 1, kDocumentBytes) + "\n\n";
    const bool first = tally_.received == 0;
    if (!first) wait([&] { return readers_[0].text.size() > data.size() && bytes_ == size() * readers_[0].own_bytes; });
    for (OrderReader* reader : checking_) {
      wait([&] { return reader->text.find(data) != std::string::npos; });
      reader->text.clear();
    }
    if (first) beginCounting();
    tally_.received = total;
    return true;
  }

  void close(uint64_t) const {}
  size_t size() const { return readers_.size(); }
  const Tally& tally() const { return tally_; }
  /// Returns the average number of bytes read from a socket per event, excluding the first event.
  double bytesPerEvent() const { return static_cast<double>(bytes_) / static_cast<double>(tally_.received - size()); }

 private:
  void wait(const std::function<bool()>& done) {
    if (!poller_.until(done, [this] { return bytes_; })) throw std::runtime_error("gzip: an event is missing or wrong");
  }

  void beginCounting() {
    bytes_ = 0;
    for (size_t i = 0; i < size(); ++i) {
      readers_[i].own_bytes = 0;
      readers_[i].checks = i % kCheckEvery == 0;
    }
    std::erase_if(checking_, [](const OrderReader* reader) { return !reader->checks; });
  }

  Poller& poller_;
  uint64_t bytes_ = 0;
  Tally tally_;
  std::deque<OrderReader> readers_;
  std::vector<OrderReader*> checking_;
};

std::unique_ptr<Server> compressing(const Server& server) {
  const auto file = std::filesystem::temp_directory_path() / ("sse-bench-dictionary-" + std::to_string(getpid()));
  std::ofstream(file) << Order::make(UINT64_MAX, kDocumentBytes).substr(0, kDictionaryBytes);
  auto node = server.twin({"--stream.compression", "gzip", "--stream.dictionary", file.string()});
  std::filesystem::remove(file);
  return node;
}

}  // namespace

RowResult runGzip(Server& server, const Sizes& sizes) {
  const auto other = compressing(server);
  Poller poller;
  OrderReaders plain(poller, server.port(), sizes.readers);
  OrderReaders packed(poller, other->port(), sizes.readers);
  Side<OrderReaders> base{server, plain};
  Side<OrderReaders> mine{*other, packed};
  base.publisher.emplace(poller, server.port());
  mine.publisher.emplace(poller, other->port());
  RowResult result;
  compare(mine, base, sizes.seconds * 2, result, OrderRequests());
  result.metrics["bytes_per_event"] = packed.bytesPerEvent();
  result.metrics["base_bytes_per_event"] = plain.bytesPerEvent();
  result.metrics["wire_ratio"] = (plain.bytesPerEvent() + kHeaderBytes) / (packed.bytesPerEvent() + kHeaderBytes);
  return result;
}

}  // namespace sse::bench
