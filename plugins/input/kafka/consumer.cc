#include "input/kafka/consumer.h"

#include <array>
#include <cstring>
#include <set>
#include <span>
#include <sys/eventfd.h>
#include <thread>
#include <unistd.h>
#include <utility>

namespace sse::kafka {
namespace {

using List = std::unique_ptr<rd_kafka_topic_partition_list_t, void (*)(rd_kafka_topic_partition_list_t*)>;

List newList() { return {rd_kafka_topic_partition_list_new(0), rd_kafka_topic_partition_list_destroy}; }

rd_kafka_topic_partition_t& addTo(const List& list, const PartitionId& id) {
  return *rd_kafka_topic_partition_list_add(list.get(), id.topic.c_str(), id.number);
}

}  // namespace

Result<std::shared_ptr<Consumer>> Consumer::create(const std::vector<Property>& properties) {
  std::array<char, 512> error{};
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  for (const auto& [name, value] : properties) {
    if (rd_kafka_conf_set(conf, name.c_str(), value.c_str(), nullptr, 0) == RD_KAFKA_CONF_OK) continue;
    rd_kafka_conf_destroy(conf);
    return invalid("kafka: librdkafka does not support the value of " + name);
  }
  rd_kafka_conf_set_events(
      conf, RD_KAFKA_EVENT_REBALANCE | RD_KAFKA_EVENT_OFFSET_COMMIT | RD_KAFKA_EVENT_ERROR | RD_KAFKA_EVENT_LOG);
  // The lines that are logged while the consumer closes would otherwise go to standard error.
  rd_kafka_conf_set_log_cb(conf, [](const rd_kafka_t*, int, const char*, const char*) {});
  const int wakeup_fd = ::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  rd_kafka_t* handle = wakeup_fd < 0 ? nullptr : rd_kafka_new(RD_KAFKA_CONSUMER, conf, error.data(), error.size());
  if (handle == nullptr) {
    rd_kafka_conf_destroy(conf);
    if (wakeup_fd < 0) return Error{Code::System, "kafka: cannot create an eventfd; raise the limit of open files"};
    ::close(wakeup_fd);
    return invalid(std::string("kafka: ") + error.data());
  }
  const auto close_in_background = [](Consumer* consumer) { std::thread([consumer] { delete consumer; }).detach(); };
  return std::shared_ptr<Consumer>(new Consumer(handle, wakeup_fd), close_in_background);
}

Consumer::Consumer(rd_kafka_t* handle, int wakeup_fd)
    : handle_(handle),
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
  ::close(wakeup_fd_);
  close_.set_value();
}

void Consumer::resetWakeup() const {
  eventfd_t count = 0;
  ::eventfd_read(wakeup_fd_, &count);
}

Consumer::Event Consumer::nextEvent() { return {rd_kafka_queue_poll(events_, 0), rd_kafka_event_destroy}; }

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

void Consumer::unassign() { rd_kafka_assign(handle_, nullptr); }

bool Consumer::commit(const Partitions& partitions, const std::string& metadata) {
  const auto list = newList();
  for (const auto& [id, partition] : partitions) {
    if (partition.safe < 0) continue;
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
  for (const auto& entry : std::span(list->elems, static_cast<std::size_t>(list->cnt))) {
    if (entry.err != RD_KAFKA_RESP_ERR_NO_ERROR) error = entry.err;
    const auto* metadata = static_cast<const char*>(entry.metadata);
    commits[{entry.topic, entry.partition}] = {entry.offset, {metadata, metadata + entry.metadata_size}};
  }
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return commits;
  return Error{Code::Unavailable, std::string("cannot fetch the committed offsets: ") + rd_kafka_err2str(error)};
}

void Consumer::queryEnds(std::map<PartitionId, std::int64_t>& ends) const {
  constexpr int kTimeoutMs = 1000;
  const auto list = newList();
  for (const auto& [id, end] : ends) addTo(list, id).offset = RD_KAFKA_OFFSET_END;
  if (rd_kafka_offsets_for_times(handle_, list.get(), kTimeoutMs) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
  for (const auto& entry : std::span(list->elems, static_cast<std::size_t>(list->cnt))) {
    ends[{entry.topic, entry.partition}] = entry.offset;
  }
}

std::int64_t Consumer::endOffset(const PartitionId& partition) const {
  std::int64_t start = -1;
  std::int64_t end = -1;
  rd_kafka_get_watermark_offsets(handle_, partition.topic.c_str(), partition.number, &start, &end);
  return end;
}

}  // namespace sse::kafka
