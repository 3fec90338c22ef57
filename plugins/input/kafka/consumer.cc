#include "input/kafka/consumer.h"

#include <array>
#include <cstring>
#include <set>
#include <sys/eventfd.h>
#include <thread>
#include <unistd.h>
#include <utility>

#include "input/kafka/partition_list.h"

namespace sse::kafka {
namespace {

using Client = std::unique_ptr<rd_kafka_t, void (*)(rd_kafka_t*)>;

Result<Client> createClient(const std::vector<Property>& properties, int events) {
  std::array<char, 512> error{};
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  for (const auto& [name, value] : properties) {
    if (rd_kafka_conf_set(conf, name.c_str(), value.c_str(), nullptr, 0) == RD_KAFKA_CONF_OK) continue;
    rd_kafka_conf_destroy(conf);
    return invalid("kafka: librdkafka does not support the value of " + name);
  }
  rd_kafka_conf_set_events(conf, events);
  // The log lines that are not read from a queue would otherwise go to standard error.
  rd_kafka_conf_set_log_cb(conf, [](const rd_kafka_t*, int, const char*, const char*) {});
  rd_kafka_t* handle = rd_kafka_new(RD_KAFKA_CONSUMER, conf, error.data(), error.size());
  if (handle != nullptr) return Client(handle, rd_kafka_destroy);
  rd_kafka_conf_destroy(conf);
  return invalid(std::string("kafka: ") + error.data());
}

/// The client for queries belongs to no group, and also sees the records that an open transaction holds back.
std::vector<Property> queryProperties(std::vector<Property> properties) {
  std::erase_if(properties, [](const Property& each) { return each.name == "group.id" || each.name == "log.queue"; });
  properties.push_back({"isolation.level", "read_uncommitted"});
  return properties;
}

}  // namespace

Result<std::shared_ptr<Consumer>> Consumer::create(const std::vector<Property>& properties) {
  auto query_client = createClient(queryProperties(properties), RD_KAFKA_EVENT_NONE);
  if (!query_client) return query_client.error();
  const int wakeup_fd = ::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  if (wakeup_fd < 0) return Error{Code::System, "kafka: cannot create an eventfd; raise the limit of open files"};
  auto client = createClient(
      properties, RD_KAFKA_EVENT_REBALANCE | RD_KAFKA_EVENT_OFFSET_COMMIT | RD_KAFKA_EVENT_ERROR | RD_KAFKA_EVENT_LOG);
  if (!client) {
    ::close(wakeup_fd);
    return client.error();
  }
  const auto close_in_background = [](Consumer* consumer) { std::thread([consumer] { delete consumer; }).detach(); };
  return std::shared_ptr<Consumer>(new Consumer(client->release(), query_client->release(), wakeup_fd),
                                   close_in_background);
}

Consumer::Consumer(rd_kafka_t* handle, rd_kafka_t* query_handle, int wakeup_fd)
    : handle_(handle),
      query_handle_(query_handle),
      wakeup_fd_(wakeup_fd),
      events_(rd_kafka_queue_get_consumer(handle)),
      messages_(rd_kafka_queue_new(handle)) {
  rd_kafka_poll_set_consumer(handle_);
  rd_kafka_set_log_queue(handle_, events_);
  const eventfd_t one = 1;
  for (auto* queue : {events_, messages_}) rd_kafka_queue_io_event_enable(queue, wakeup_fd_, &one, sizeof one);
}

Consumer::~Consumer() {
  unassign();  // closing would wait for the response to a rebalance event that the Reader has already received
  rd_kafka_consumer_close(handle_);
  rd_kafka_queue_destroy(messages_);
  rd_kafka_queue_destroy(events_);
  rd_kafka_destroy(handle_);
  rd_kafka_destroy(query_handle_);
  ::close(wakeup_fd_);
  close_.set_value();
}

void Consumer::resetWakeup() const {
  eventfd_t count = 0;
  ::eventfd_read(wakeup_fd_, &count);
}

Consumer::Event Consumer::nextEvent() {
  rd_kafka_poll(query_handle_, 0);  // discards its connection errors, which the consumer reports too
  return {rd_kafka_queue_poll(events_, 0), rd_kafka_event_destroy};
}

Consumer::Message Consumer::nextMessage() { return {rd_kafka_consume_queue(messages_, 0), rd_kafka_message_destroy}; }

Result<void> Consumer::subscribe(const std::vector<std::string>& topics) {
  const auto list = newList();
  for (const auto& topic : std::set(topics.begin(), topics.end())) addTo(list, {topic, RD_KAFKA_PARTITION_UA});
  if (rd_kafka_subscribe(handle_, list.get()) == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
  return invalid("kafka.topics: expected topic names, or valid regular expressions that start with ^");
}

void Consumer::assign(const Partitions& partitions) {
  while (nextMessage()) {
  }
  const auto list = newList();
  for (const auto& [id, partition] : partitions) addTo(list, id).offset = partition.next;
  route(partitions);
  rd_kafka_assign(handle_, list.get());
}

void Consumer::route(const Partitions& partitions) {
  for (const auto& [id, partition] : partitions) {
    rd_kafka_queue_t* queue = rd_kafka_queue_get_partition(handle_, id.topic.c_str(), id.number);
    rd_kafka_queue_forward(queue, messages_);
    rd_kafka_queue_destroy(queue);
  }
}

void Consumer::rewind(const PartitionId& partition) {
  auto* topic = rd_kafka_topic_new(handle_, partition.topic.c_str(), nullptr);
  if (topic == nullptr) return;
  rd_kafka_seek(topic, partition.number, 0, 0);
  rd_kafka_topic_destroy(topic);
}

std::optional<std::string> Consumer::fatalError() const {
  std::array<char, 512> reason{};
  if (rd_kafka_fatal_error(handle_, reason.data(), reason.size()) == RD_KAFKA_RESP_ERR_NO_ERROR) return std::nullopt;
  return reason.data();
}

void Consumer::unassign() { rd_kafka_assign(handle_, nullptr); }

bool Consumer::commit(const Partitions& partitions, std::string_view epoch) {
  const auto list = newList();
  for (const auto& [id, partition] : partitions) {
    if (partition.safe < 0) continue;
    const auto metadata = partition.metadata.format(epoch);
    auto& entry = addTo(list, id);
    entry.offset = partition.safe;
    entry.metadata = ::strdup(metadata.c_str());  // the list frees it
    entry.metadata_size = metadata.size();
  }
  return list->cnt > 0 &&
         rd_kafka_commit_queue(handle_, list.get(), events_, nullptr, nullptr) == RD_KAFKA_RESP_ERR_NO_ERROR;
}

Result<Consumer::Commits> Consumer::queryCommits(const std::vector<PartitionId>& partitions) const {
  constexpr int kTimeoutMs = 5000;
  Commits commits;
  if (partitions.empty()) return commits;
  const auto list = newList();
  for (const auto& id : partitions) addTo(list, id);
  auto error = rd_kafka_committed(handle_, list.get(), kTimeoutMs);
  for (const auto& entry : entriesOf(*list)) {
    if (entry.err != RD_KAFKA_RESP_ERR_NO_ERROR) error = entry.err;
    const auto* metadata = static_cast<const char*>(entry.metadata);
    commits[{entry.topic, entry.partition}] = {entry.offset, {metadata, metadata + entry.metadata_size}};
  }
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return commits;
  return Error{Code::Unavailable, std::string("cannot fetch the committed offsets: ") + rd_kafka_err2str(error)};
}

Consumer::Watermarks Consumer::watermarks(const PartitionId& partition) const {
  Watermarks found;
  rd_kafka_get_watermark_offsets(handle_, partition.topic.c_str(), partition.number, &found.start, &found.end);
  return found;
}

}  // namespace sse::kafka
