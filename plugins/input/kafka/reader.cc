#include "input/kafka/reader.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <string_view>
#include <utility>

#include "input/kafka/partition_list.h"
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
         rd_kafka_version_str() +
         ", so use kafka.sasl PLAIN with kafka.tls, mutual TLS, or the image with the tag VERSION-trixie, which has a "
         "newer librdkafka";
}

std::int64_t wallClockMs() {
  return std::chrono::duration_cast<Duration>(std::chrono::system_clock::now().time_since_epoch()).count();
}

/// Extends the partition's proposed mark over a record. Its time is at least the current time, so that it also covers
/// transaction markers and aborted records. Kafka's search by timestamp can overlook those in a compacted partition,
/// and find them after the next compaction.
void proposeMark(Partition& partition, std::int64_t offset, std::int64_t timestamp_ms) {
  if (timestamp_ms < 0 || timestamp_ms == std::numeric_limits<std::int64_t>::max()) return;
  auto& mark = partition.proposed_mark;
  mark = {offset + 1, std::max({mark.time_ms, partition.metadata.mark.time_ms, timestamp_ms + 1, wallClockMs()})};
  if (offset == 0) partition.metadata.mark = {1, timestamp_ms + 1};  // no unread record can contradict it
}

}  // namespace

Reader::Reader(Host& host, Config config, std::shared_ptr<Consumer> consumer)
    : host_(host),
      config_(std::move(config)),
      consumer_(std::move(consumer)),
      closed_(consumer_->closed()),
      monitor_(host),
      tables_(config_, host.journal().values(), partitions_),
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
  monitor_.setStalled(nullptr);
  monitor_.setTables({}, 0);
}

void Reader::replaceConsumer(std::shared_ptr<Consumer> successor) {
  replace_at_ = Clock::time_point::max();
  if (!consumer_) {
    consumer_ = std::move(successor);
    if (is_node_ready_) join();
    return;
  }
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
  checkFatalError();
  if (batch_.empty()) markSafe();
  if ((is_revoked_ || is_leaving_) && !batch_.isPublishing()) release();
  const bool has_more = batch_.empty() && !partitions_.empty() && read();
  if (!consumer_) return updateMetrics();
  if (now() >= tick_due_at_) tick();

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
    const auto assignment = std::make_shared<Assignment>();
    assignment->starts_at_earliest = config_.starts_at_earliest;
    for (const auto& each : entriesOf(*rd_kafka_event_topic_partition_list(event))) {
      assignment->partitions.push_back({each.topic, each.partition});
      if (tables_.isTable(each.topic)) assignment->tables.try_emplace(each.topic);
    }
    fetchOffsets(assignment);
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

/// The replacement is delayed because the cause may persist, and each new consumer makes the whole group rebalance.
void Reader::checkFatalError() {
  const auto reason = consumer_->fatalError();
  if (!reason || is_leaving_) return;
  monitor_.consumerFailed(*reason);
  is_leaving_ = true;
  replace_at_ = now() + config_.session_timeout;
}

void Reader::fetchOffsets(const std::shared_ptr<Assignment>& assignment) {
  assigning_.emplace();
  const auto outcome = std::make_shared<Result<void>>(Error{Code::Unavailable, "all workers are busy"});
  auto fetch = [consumer = std::weak_ptr(consumer_), assignment, outcome] {
    if (const auto open = consumer.lock()) *outcome = assignment->query(*open);
  };
  host_.offload(std::move(fetch), [this, assignment, outcome, current = watchOf(assigning_)] {
    if (current.expired()) return;
    if (*outcome) return tables_.findValues(*assignment) ? fetchOffsets(assignment) : assign(*assignment);
    monitor_.failed(outcome->error().text);
    offsets_retry_ = host_.loop().after(kTick, [this, assignment, current] {
      if (!current.expired()) fetchOffsets(assignment);
    });
  });
}

void Reader::assign(const Assignment& assignment) {
  assigning_.reset();
  for (const auto& id : assignment.partitions) {
    const auto& commit = assignment.commits.at(id);
    Partition partition{.name = id.topic + '/' + std::to_string(id.number),
                        .metadata = CommitMetadata::parse(commit.metadata),
                        .active_at = now()};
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
  tables_.assigned(assignment, wallClockMs());
  survey_due_at_ = now();
  // Avoid logical offsets. If a rebalance interrupts librdkafka's lookup of one, it repeats the lookup later and moves
  // there, even if the partition has since been assigned at its committed offset.
  auto resolved = partitions_;
  for (auto& [id, partition] : resolved) {
    if (partition.next < 0 && assignment.initial_offsets.contains(id))
      partition.next = assignment.initial_offsets.at(id);
  }
  consumer_->assign(resolved);
  monitor_.recovered();
  host_.log().write(Level::Info, "kafka-assigned", "joined the consumer group",
                    {{"partitions", std::to_string(partitions_.size())}});
  step();
}

/// A relay node stores its epoch with each commit. If this cluster has never heard of that epoch, all nodes have
/// restarted since then, and the values that they had in memory are gone.
bool Reader::hasLostValues(const PartitionId& id, const Consumer::Commit& commit) const {
  if (!tables_.feedsValues(id.topic) || !commit.metadata.starts_with(CommitMetadata::kRelayPrefix)) return false;
  const auto is_committer = [&commit](const Identity& each) { return commit.metadata.ends_with(text(each.origin)); };
  return std::ranges::none_of(host_.journal().versions(), is_committer);
}

/// Records that are left in the batch are not committed, so the partitions' next owners read them again.
void Reader::release() {
  commit();
  batch_.clear();
  partitions_.clear();
  tables_.released();
  surveying_.reset();
  querying_ends_.reset();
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
  if (!is_record && message.err != RD_KAFKA_RESP_ERR__PARTITION_EOF) {
    return monitor_.topicFailed(rd_kafka_message_errstr(&message));
  }
  const auto found = partitions_.find({rd_kafka_topic_name(message.rkt), message.partition});
  if (found == partitions_.end()) return;
  auto& [id, partition] = *found;
  // If Kafka does not have the requested offset, librdkafka continues at the start of the partition.
  if (message.offset < partition.next) {
    restartAt(partition, message.offset);
  } else if (partition.next >= 0 && message.offset > partition.next) {
    if (!partition.hole) partition.hole = {partition.next, message.offset};
    checkHole(id, partition);
    tables_.foundHole(partition, wallClockMs());
  }
  if (partition.safe < 0) {
    partition.safe = message.offset;
    has_progress_ = true;
  }
  partition.next = is_record ? message.offset + 1 : message.offset;
  partition.active_at = now();
  partition.is_fetching = true;
  if (is_record) return addRecord(id, partition, message);
  if (partition.proposed_mark.offset == 0 && partition.next > 0)
    partition.proposed_mark = {partition.next, wallClockMs()};
  tables_.reachedEnd(id, partition);
}

/// Reports the part of the partition's hole that has expired. Compaction and transactions also leave holes, but they do
/// not move the start offset.
void Reader::checkHole(const PartitionId& id, Partition& partition) {
  if (!partition.hole) return;
  const auto hole = *partition.hole;
  const auto start = consumer_->watermarks(id).start;
  if (start < 0) return;
  partition.hole.reset();
  if (start <= hole.from) return;
  monitor_.expired(partition, {hole.from, std::min(hole.to, start)});
  TableGuard::suspect(partition, TableFault::ExpiredRecords);
}

/// Forgets what is known about a partition whose records have been replaced.
void Reader::restartAt(Partition& partition, std::int64_t offset) {
  monitor_.rewound(partition, offset);
  TableGuard::suspect(partition, TableFault::Rewound);
  partition.next = offset;
  partition.safe = std::min(partition.safe, offset);
  partition.end = -1;
  partition.metadata.mark = partition.proposed_mark = {};
  partition.hole.reset();
  partition.target.reset();
  has_progress_ = true;
  surveying_.reset();
  querying_ends_.reset();
}

void Reader::addRecord(const PartitionId& id, Partition& partition, const rd_kafka_message_t& message) {
  record_.partition = &partition;
  record_.offset = message.offset;
  record_.timestamp_ms = rd_kafka_message_timestamp(&message, nullptr);
  proposeMark(partition, record_.offset, record_.timestamp_ms);
  if (const auto converted = convert(message, config_, record_.event); !converted) {
    return monitor_.rejected(partition, message.offset, converted.error().text);
  }
  if (message.payload == nullptr) {
    const auto* values = host_.journal().values();
    if (values == nullptr || !values->covers(record_.event.channels.front())) return monitor_.skipped();
  }
  if (!tables_.admit(id, {static_cast<const char*>(message.key), message.key_len}, record_)) return monitor_.skipped();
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
  for (const auto& [topic, outdated] : tables_.takeLoaded()) {
    host_.log().write(Level::Info, "kafka-loaded", "this node's partitions of a live table have been read to their end",
                      {{"topic", topic}, {"outdated", std::to_string(outdated)}});
    commit();  // the load may have resolved a fault, and Kafka can reject the commit at the next rebalance
  }
}

void Reader::commit() {
  if (partitions_.empty() || consumer_->isAssignmentLost()) return;
  if (!consumer_->commit(partitions_, has_log_ ? std::string_view() : text(host_.node().tag))) return;
  if (pending_commits_++ == 0) commit_sent_at_ = now();
  has_progress_ = false;
}

void Reader::tick() {
  tick_due_at_ = now() + kTick;
  consumer_->route(partitions_);
  for (auto& [id, partition] : partitions_) checkHole(id, partition);
  if (now() >= survey_due_at_ && !surveying_ && !partitions_.empty()) startSurvey();
  updateMetrics();
}

void Reader::updateMetrics() {
  auto lag = static_cast<std::int64_t>(batch_.size());
  const Partition* slowest = nullptr;
  for (auto& [id, partition] : partitions_) {
    const auto end = std::max({consumer_->watermarks(id).end, partition.end, partition.next});
    if (partition.next >= 0) lag += end - partition.next;
    if (partition.end >= 0 && partition.next == end) partition.active_at = now();
    if (slowest == nullptr || partition.active_at < slowest->active_at) slowest = &partition;
  }
  if ((batch_.wasUnavailable() || std::cmp_greater(lag, config_.batch_records)) && !querying_ends_) queryEnds();
  const auto stall =
      slowest == nullptr ? Duration(0) : std::chrono::duration_cast<Duration>(now() - slowest->active_at);
  const auto now_ms = wallClockMs();
  const auto delay = std::max(stall, Duration(now_ms - batch_.oldestTimestamp(now_ms)));
  monitor_.setProgress(partitions_.size(), lag, delay.count() / 1000);
  // By default, this exceeds the minute for which Kafka lets a healthy producer keep a transaction open.
  const auto max_stall = 7 * config_.session_timeout;
  monitor_.setStalled(stall > max_stall && !batch_.wasUnavailable() ? slowest : nullptr);
  monitor_.setTables(tables_.faults(), tables_.loadingKeys());
}

/// Requests the partitions' end offsets for the lag metric, because librdkafka stops fetching, and so stops updating
/// them, while its queue is full. The request also wakes librdkafka 2.0, which otherwise notices only once a second
/// that the queue has room again, and would limit the throughput.
void Reader::queryEnds() {
  querying_ends_.emplace();
  Positions times;
  for (const auto& [id, partition] : partitions_) times[id] = RD_KAFKA_OFFSET_END;
  const auto ends = std::make_shared<Positions>();
  auto query = [consumer = std::weak_ptr(consumer_), times = std::move(times), ends] {
    if (const auto open = consumer.lock()) *ends = open->queryOffsets(times);
  };
  host_.offload(std::move(query), [this, ends, current = watchOf(querying_ends_)] {
    if (current.expired()) return;
    querying_ends_.reset();
    for (const auto& [id, end] : *ends) partitions_.at(id).end = std::max(partitions_.at(id).end, end);
  });
}

void Reader::startSurvey() {
  surveying_.emplace();
  const auto survey = std::make_shared<Survey>(partitions_, wallClockMs());
  auto query = [consumer = std::weak_ptr(consumer_), survey] {
    if (const auto open = consumer.lock()) survey->run(open->inspector());
  };
  host_.offload(std::move(query), [this, survey, current = watchOf(surveying_)] {
    if (!current.expired()) applySurvey(*survey);
  });
}

void Reader::applySurvey(const Survey& survey) {
  surveying_.reset();
  survey_due_at_ = now() + config_.session_timeout / 2;
  for (const auto& [id, finding] : survey.findings()) {
    Partition& partition = partitions_.at(id);
    if (finding.is_replaced) {
      restartAt(partition, 0);
      consumer_->rewind(id);
    } else if (finding.mark.offset > partition.metadata.mark.offset) {
      partition.metadata.mark = finding.mark;
    }
    partition.end = finding.end;
    tables_.surveyed(id, finding, survey.startedMs());
  }
}

}  // namespace sse::kafka
