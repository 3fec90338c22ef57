#include "input/kafka/reader.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <span>
#include <string_view>
#include <utility>

#include "input/kafka/record_event.h"
#include "sse/messages.h"
#include "sse/values.h"

namespace sse::kafka {
namespace {

/// Adds a hint to a SCRAM error if librdkafka is old. Kafka misleadingly reports such a client's request as invalid
/// credentials.
std::string explain(rd_kafka_resp_err_t error, std::string text) {
  constexpr int kFirstVersionWithCorrectNonce = 0x02060100;
  const bool is_scram = error == RD_KAFKA_RESP_ERR__AUTHENTICATION && text.find("SCRAM") != std::string::npos;
  if (!is_scram || rd_kafka_version() >= kFirstVersionWithCorrectNonce) return text;
  return text +
         "; Kafka 4 rejects SCRAM from librdkafka before 2.6.1 even with the right password, and this node has " +
         rd_kafka_version_str() + ", so use kafka.sasl PLAIN with kafka.tls, mutual TLS, or a newer librdkafka";
}

}  // namespace

Reader::Reader(Host& host, Config config, std::shared_ptr<Consumer> consumer)
    : host_(host),
      config_(std::move(config)),
      consumer_(std::move(consumer)),
      closed_(consumer_->closed()),
      monitor_(host),
      batch_(host, host.journal().values(), monitor_, [this] {
        if (batch_.wasUnavailable()) retry_at_ = now() + kTick;
        step();
      }) {
  auto& bus = host.bus();
  subscriptions_.push_back(bus.subscribe<LogChanged>([this](const LogChanged&) { has_log_ = true; }));
  subscriptions_.push_back(
      bus.subscribe<ReachChanged>([this](const ReachChanged& message) { is_cut_off_ = message.cut_off; }));
  // Join the group only once the node is ready. A starting node cannot publish, so its partitions would stall although
  // other nodes could read them.
  subscriptions_.push_back(bus.subscribe<NodeStateChanged>([this](const NodeStateChanged& message) {
    if (message.state == NodeStateChanged::State::Ready && !std::exchange(is_node_ready_, true)) join();
  }));
}

Reader::~Reader() {
  if (consumer_) commit();
  monitor_.resumed();
}

void Reader::replaceConsumer(std::shared_ptr<Consumer> successor) {
  successor_ = std::move(successor);
  is_leaving_ = true;
  step();
}

void Reader::join() {
  if (!consumer_) return;
  closed_ = consumer_->closed();
  if (const auto joined = consumer_->subscribe(config_.topics); !joined) monitor_.topicFailed(joined.error().text);
  wakeup_ = host_.loop().watch(consumer_->wakeupFd(), kReadable, [this](std::uint32_t) {
    consumer_->resetWakeup();
    step();
  });
  timer_ = host_.loop().after(kTick, [this] { step(); });
}

/// Handles the consumer's events, then reads, commits and publishes. Runs after every change, and at least every kTick.
void Reader::step() {
  if (!consumer_) return;
  while (const auto event = consumer_->nextEvent()) handle(event.get());
  if (batch_.empty()) markSafe();
  if ((is_revoked_ || is_leaving_) && !batch_.isPublishing()) release();
  const bool has_more = batch_.empty() && !partitions_.empty() && read();
  if (!consumer_) return updateMetrics();
  if (now() >= tick_due_at_) {
    tick_due_at_ = now() + kTick;
    consumer_->route(partitions_);
    updateMetrics();
  }

  const bool is_urgent = has_progress_ || now() >= lease_ends_at_;
  const auto commit_interval = is_urgent ? kTick : config_.session_timeout / 4;
  if (pending_commits_ == 0 && now() >= commit_sent_at_ + commit_interval) commit();
  if (!batch_.isPublishing() && now() >= retry_at_ && now() < lease_ends_at_) batch_.publish();
  timer_ = host_.loop().after(has_more && batch_.empty() ? Duration(0) : kTick, [this] { step(); });
}

void Reader::handle(rd_kafka_event_t* event) {
  const auto type = rd_kafka_event_type(event);
  const auto error = rd_kafka_event_error(event);
  if (type == RD_KAFKA_EVENT_OFFSET_COMMIT) {
    handleCommit(error);
  } else if (type == RD_KAFKA_EVENT_REBALANCE && error == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
    const auto* list = rd_kafka_event_topic_partition_list(event);
    std::vector<PartitionId> assigned;
    for (const auto& each : std::span(list->elems, static_cast<std::size_t>(list->cnt))) {
      assigned.push_back({each.topic, each.partition});
    }
    fetchOffsets(assigned);
  } else if (type == RD_KAFKA_EVENT_REBALANCE) {
    is_revoked_ = true;
    assigning_.reset();
  } else if (type == RD_KAFKA_EVENT_LOG) {
    const char* facility = nullptr;
    const char* line = nullptr;
    int level = 0;
    if (rd_kafka_event_log(event, &facility, &line, &level) == 0) host_.log().write(Level::Debug, "kafka-client", line);
  } else if (error == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART ||
             error == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) {
    monitor_.topicFailed(rd_kafka_event_error_string(event));
  } else if (error != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) {  // it would hide the more specific error
    monitor_.failed(explain(error, rd_kafka_event_error_string(event)));
  }
}

void Reader::handleCommit(rd_kafka_resp_err_t error) {
  --pending_commits_;
  const bool is_rebalancing = error == RD_KAFKA_RESP_ERR_REBALANCE_IN_PROGRESS ||
                              error == RD_KAFKA_RESP_ERR_ILLEGAL_GENERATION ||
                              error == RD_KAFKA_RESP_ERR_UNKNOWN_MEMBER_ID;
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
    lease_ends_at_ = commit_sent_at_ + config_.session_timeout / 2;
    monitor_.recovered();
  } else if (!is_rebalancing) {
    monitor_.failed(std::string("cannot commit offsets: ") + rd_kafka_err2str(error));
  }
}

void Reader::fetchOffsets(const std::vector<PartitionId>& assigned) {
  assigning_.emplace();
  const auto commits = std::make_shared<Result<Consumer::Commits>>(Error{Code::Unavailable, "all workers are busy"});
  auto fetch = [consumer = std::weak_ptr(consumer_), assigned, commits] {
    if (const auto open = consumer.lock()) *commits = open->queryCommits(assigned);
  };
  host_.offload(std::move(fetch), [this, assigned, commits, current = watchOf(assigning_)] {
    if (current.expired()) return;
    if (*commits) return assign(**commits);
    monitor_.failed(commits->error().text);
    offsets_retry_ = host_.loop().after(kTick, [this, assigned, current] {
      if (!current.expired()) fetchOffsets(assigned);
    });
  });
}

void Reader::assign(const Consumer::Commits& commits) {
  assigning_.reset();
  for (const auto& [id, commit] : commits) {
    Partition partition{.name = id.topic + '/' + std::to_string(id.number)};
    if (hasLostValues(id, commit)) {
      host_.log().write(Level::Info, "kafka-reloading", "reading a partition again to restore its current values",
                        {{"partition", partition.name}});
      partition.next = RD_KAFKA_OFFSET_BEGINNING;
    } else if (commit.offset >= 0) {
      partition.next = partition.safe = commit.offset;
    } else {
      partition.next = config_.starts_at_earliest ? RD_KAFKA_OFFSET_BEGINNING : RD_KAFKA_OFFSET_END;
    }
    partitions_.emplace(id, std::move(partition));
  }
  consumer_->assign(partitions_);
  monitor_.recovered();
  host_.log().write(Level::Info, "kafka-assigned", "joined the consumer group",
                    {{"partitions", std::to_string(partitions_.size())}});
  step();
}

/// A relay node stores its epoch with each commit. If this cluster has never heard of that epoch, all nodes have
/// restarted since then, and the values that they had in memory are gone.
bool Reader::hasLostValues(const PartitionId& id, const Consumer::Commit& commit) const {
  const auto* values = host_.journal().values();
  if (values == nullptr || !config_.starts_at_earliest || !commit.metadata.starts_with(kEpochPrefix)) return false;
  const auto channel = config_.channel.expand([&id](ChannelTemplate::Field field, const std::string&) {
    return field == ChannelTemplate::Field::Topic ? std::string_view(id.topic) : "0";
  });
  const auto is_committer = [&commit](const Identity& each) { return commit.metadata.ends_with(text(each.origin)); };
  return values->covers(*channel) && std::ranges::none_of(host_.journal().versions(), is_committer);
}

/// Records that are left in the batch are not committed, so the partitions' next owners read them again.
void Reader::release() {
  commit();
  batch_.clear();
  partitions_.clear();
  lease_ends_at_ = Clock::time_point::min();
  is_revoked_ = false;
  if (!std::exchange(is_leaving_, false)) return consumer_->unassign();
  assigning_.reset();
  wakeup_.cancel();
  pending_commits_ = 0;
  consumer_ = std::move(successor_);
  if (is_node_ready_) join();
}

bool Reader::read() {
  std::size_t bytes = 0;
  for (std::size_t count = 0; count < config_.batch_records && bytes < kBatchBytes; ++count) {
    const auto message = consumer_->nextMessage();
    if (!message) return false;
    bytes += message->len;
    handle(*message);
  }
  return true;
}

void Reader::handle(const rd_kafka_message_t& message) {
  const bool is_record = message.err == RD_KAFKA_RESP_ERR_NO_ERROR;
  const bool is_out_of_range = message.err == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET;
  if (!is_record && !is_out_of_range && message.err != RD_KAFKA_RESP_ERR__PARTITION_EOF) {
    return monitor_.topicFailed(rd_kafka_message_errstr(&message));
  }
  const auto found = partitions_.find({rd_kafka_topic_name(message.rkt), message.partition});
  if (found == partitions_.end()) return;
  Partition& partition = found->second;
  if (is_out_of_range) {
    // Kafka no longer has the requested offset, so read the partition from its start. The holes that compaction and
    // transaction markers leave between offsets never cause this error.
    if (partition.missing_from < 0) partition.missing_from = message.offset;
    partition.next = RD_KAFKA_OFFSET_BEGINNING;
    partition.end = -1;
    return consumer_->assign(partitions_);
  }
  if (partition.missing_from >= 0 && partition.missing_from != message.offset) {
    monitor_.missed(partition, message.offset);
  }
  partition.missing_from = -1;
  if (partition.safe < 0) {
    partition.safe = message.offset;
    has_progress_ = true;
  }
  partition.next = is_record ? message.offset + 1 : message.offset;
  if (is_record) addRecord(partition, message);
}

void Reader::addRecord(Partition& partition, const rd_kafka_message_t& message) {
  if (const auto converted = convert(message, config_, record_.event); !converted) {
    return monitor_.rejected(partition, message.offset, converted.error().text);
  }
  if (message.payload == nullptr) {
    const auto* values = host_.journal().values();
    if (values == nullptr || !values->covers(record_.event.channels.front())) return monitor_.skipped();
  }
  record_.partition = &partition;
  record_.offset = message.offset;
  record_.timestamp_ms = rd_kafka_message_timestamp(&message, nullptr);
  batch_.add(record_);
}

/// Allows the offsets read so far to be committed, unless the node is cut off from its peers. Such a node keeps
/// publishing, but Kafka has the only other copy of those events, so another node must be able to read them again.
void Reader::markSafe() {
  if (is_cut_off_) return;
  for (auto& [id, partition] : partitions_) {
    if (partition.next < 0 || partition.next == partition.safe) continue;
    partition.safe = partition.next;
    has_progress_ = true;
  }
}

void Reader::commit() {
  if (partitions_.empty() || consumer_->isAssignmentLost()) return;
  const auto metadata = has_log_ ? "" : std::string(kEpochPrefix).append(text(host_.node().tag));
  if (!consumer_->commit(partitions_, metadata)) return;
  if (pending_commits_++ == 0) commit_sent_at_ = now();
  has_progress_ = false;
}

void Reader::updateMetrics() {
  using std::chrono::system_clock;
  auto lag = static_cast<std::int64_t>(batch_.size());
  for (const auto& [id, partition] : partitions_) {
    if (partition.next < 0) continue;
    lag += std::max({consumer_->endOffset(id), partition.end, partition.next}) - partition.next;
  }
  if ((batch_.wasUnavailable() || std::cmp_greater(lag, config_.batch_records)) && !querying_ends_) queryEnds();
  const auto now_ms = std::chrono::duration_cast<Duration>(system_clock::now().time_since_epoch()).count();
  monitor_.setProgress(partitions_.size(), lag, (now_ms - batch_.oldestTimestamp(now_ms)) / 1000);
}

/// Requests the partitions' end offsets for the lag metric, because librdkafka stops fetching, and so stops updating
/// them, while its queue is full. The request also wakes librdkafka 2.0, which otherwise notices only once a second
/// that the queue has room again, and would limit the throughput.
void Reader::queryEnds() {
  querying_ends_.emplace();
  const auto ends = std::make_shared<std::map<PartitionId, std::int64_t>>();
  for (const auto& [id, partition] : partitions_) ends->emplace(id, partition.end);
  auto query = [consumer = std::weak_ptr(consumer_), ends] {
    if (const auto open = consumer.lock()) open->queryEnds(*ends);
  };
  host_.offload(std::move(query), [this, ends, current = watchOf(querying_ends_)] {
    if (current.expired()) return;
    querying_ends_.reset();
    for (auto& [id, partition] : partitions_) partition.end = (*ends)[id];
  });
}

}  // namespace sse::kafka
