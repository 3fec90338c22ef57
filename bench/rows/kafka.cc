// How fast a node publishes a backlog of Kafka records, compared with batched HTTP publishes of the same events.
#include <array>
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>
#include <memory>
#include <stdexcept>
#include <string>

#include "bench/batch_publisher.h"
#include "bench/dialect.h"
#include "bench/row.h"
#include "bench/scrape.h"

namespace sse::bench {

namespace {

constexpr size_t kSweeps = 100;
/// The mock cluster keeps only 5 MiB of each partition.
constexpr size_t kRecordsPerPartition = 20'000;
constexpr const char* kPublishedRecords = R"(sse_kafka_records_total{outcome="published"})";

/// librdkafka's mock cluster with the topic `user`. It runs in this process, and therefore on the client's CPU.
class MockBroker {
 public:
  MockBroker() : producer_(nullptr, rd_kafka_destroy), cluster_(nullptr, rd_kafka_mock_cluster_destroy) {
    auto* conf = rd_kafka_conf_new();
    rd_kafka_conf_set(conf, "log_level", "3", nullptr, 0);
    rd_kafka_conf_set(conf, "linger.ms", "1000", nullptr, 0);
    std::array<char, 512> error{};
    producer_.reset(rd_kafka_new(RD_KAFKA_PRODUCER, conf, error.data(), error.size()));
    if (producer_) cluster_.reset(rd_kafka_mock_cluster_new(producer_.get(), 1));
    if (!cluster_) throw std::runtime_error(std::string("kafka: cannot start the mock cluster: ") + error.data());
    rd_kafka_brokers_add(producer_.get(), address());
  }

  [[nodiscard]] const char* address() const { return rd_kafka_mock_cluster_bootstraps(cluster_.get()); }

  /// Produces kSweeps records for each of `channels` keys.
  void fill(size_t channels) {
    const size_t partitions = channels * kSweeps / kRecordsPerPartition + 1;
    rd_kafka_mock_topic_create(cluster_.get(), "user", static_cast<int>(partitions), 1);
    for (size_t sweep = 0; sweep < kSweeps; ++sweep) {
      std::string data = dataOf(sweep, kLogEventBytes);
      for (size_t channel = 0; channel < channels; ++channel) {
        produce(static_cast<int>(channel % partitions), std::to_string(channel), data);
      }
      if (sweep % 5 == 4 && rd_kafka_flush(producer_.get(), 60'000) != RD_KAFKA_RESP_ERR_NO_ERROR) {
        throw std::runtime_error("kafka: timed out producing records");
      }
    }
  }

 private:
  void produce(int partition, std::string key, std::string& data) {
    const auto error =
        rd_kafka_producev(producer_.get(), RD_KAFKA_VTYPE_TOPIC, "user", RD_KAFKA_VTYPE_PARTITION, partition,
                          RD_KAFKA_VTYPE_KEY, key.data(), key.size(), RD_KAFKA_VTYPE_VALUE, data.data(), data.size(),
                          RD_KAFKA_VTYPE_MSGFLAGS, RD_KAFKA_MSG_F_COPY, RD_KAFKA_VTYPE_END);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) throw std::runtime_error(std::string("kafka: ") + rd_kafka_err2str(error));
  }

  std::unique_ptr<rd_kafka_t, void (*)(rd_kafka_t*)> producer_;
  std::unique_ptr<rd_kafka_mock_cluster_t, void (*)(rd_kafka_mock_cluster_t*)> cluster_;
};

/// Adds the rate and the CPU time per event, as the metrics `NAME_per_s` and `NAME_cpu_us`.
void addRate(RowResult& result, const std::string& name, double events, const Stopwatch& watch) {
  result.metrics[name + "_per_s"] = events / watch.seconds();
  result.metrics[name + "_cpu_us"] = watch.serverCpu() * 1e6 / events;
}

void measureBatches(RowResult& result, const std::string& name, const Server& model, size_t channels, bool has_keys) {
  const auto node = model.twin();
  BatchPublisher publisher(channels);
  Stopwatch watch(*node);
  for (size_t sweep = 0; sweep < kSweeps; ++sweep) publisher.sweep({node->port()}, {.has_keys = has_keys});
  watch.stop();
  addRate(result, name, static_cast<double>(channels * kSweeps), watch);
}

/// The time to join the consumer group does not count: the measurement starts at the first published record.
void measureRecords(RowResult& result, const Server& model, size_t channels) {
  MockBroker broker;
  broker.fill(channels);
  const auto node = model.twin({"--input", "kafka", "--kafka.brokers", broker.address(), "--kafka.topics", "user",
                                "--kafka.group", "bench", "--kafka.channel", "user/{key}"});
  awaitMetric(node->healthPort(), kPublishedRecords, 1);
  Stopwatch watch(*node);
  const double before = metricOf(node->healthPort(), kPublishedRecords);
  const auto total = static_cast<double>(channels * kSweeps);
  awaitMetric(node->healthPort(), kPublishedRecords, total);
  watch.stop();
  addRate(result, "records", total - before, watch);
}

}  // namespace

RowResult runKafka(Server& server, const Sizes& sizes) {
  RowResult result;
  measureBatches(result, "http", server, sizes.channels, false);
  measureBatches(result, "http_keys", server, sizes.channels, true);
  measureRecords(result, server, sizes.channels);
  result.metrics["rate_ratio"] = result.metrics["records_per_s"] / result.metrics["http_per_s"];
  result.metrics["keys_rate_ratio"] = result.metrics["records_per_s"] / result.metrics["http_keys_per_s"];
  return result;
}

}  // namespace sse::bench
