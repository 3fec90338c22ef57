#include "transport/redis/slot_locator.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "transport/redis/handover.h"
#include "transport/redis/slot_survey.h"

namespace sse::redis {
namespace {

constexpr std::size_t kMaxParallelQueries = 16;
constexpr const char* kRepairAdvice = "; if a migration was interrupted, complete it (see Redis Cluster in the manual)";

/// Some managed services have only CLUSTER SLOTS, which lists fewer servers.
ServerQuery::Command nextTopologyCommand(const ServerQuery::Response& response) {
  if (response.replies.empty()) return {"CLUSTER", "SHARDS"};
  if (response.replies.size() == 1 && !response.replies[0]) return {"CLUSTER", "SLOTS"};
  return {};
}

Error withServerName(const ServerQuery::Response& response, const Error& error) {
  const auto* const advice = error.code == Code::PermissionDenied
                                 ? "; in a Redis Cluster, redis.user also needs +cluster|shards and "
                                   "+cluster|countkeysinslot, or at least +cluster|slots"
                                 : "";
  return {error.code, response.place.endpoint.text() + ": " + error.text + advice};
}

/// Whether `master` has received every write that `other` accepted while `other` was the slot's master.
bool hasAllWritesOf(const ServerInfo& master, const ServerQuery::Response& other) {
  // If `other` is still a master, there was no failover, so the log can only have moved in a slot migration. That
  // migration is complete if `other` has no keys of the log left.
  if (other.info.role == "master") return logKeysOf(other) == LogKeys::None;
  return hasInheritedAllWrites(master, other.info);
}

}  // namespace

SlotLocator::SlotLocator(Host& host, const RedisConfig& config, const Endpoint& seed)
    : host_(host),
      config_(config),
      slot_(std::to_string(hashSlotOf(config.log))),
      seed_host_(seed.host),
      first_source_(static_cast<std::size_t>(std::ranges::find(config.servers, seed) - config.servers.begin())) {}

void SlotLocator::find(MasterResolver::Done done) {
  clearSearch();
  done_ = std::move(done);
  for (const auto& seed : config_.servers) pending_.push_back({.endpoint = seed, .hostname = ""});
  for (const auto& member : members_) {
    if (std::ranges::count(config_.servers, member.endpoint) == 0) pending_.push_back(member);
  }
  first_source_ %= pending_.size();
  std::rotate(pending_.begin(), pending_.begin() + static_cast<std::ptrdiff_t>(first_source_), pending_.end());
  readTopology();
}

void SlotLocator::confirm(MasterResolver::Done done) {
  done_ = std::move(done);
  const auto was_reached = [this](const ClusterMember& member) { return reached_.contains(member.id); };
  survey(was_reached, [this] {
    const auto* const master = responseOf(found_.run);
    if (master == nullptr) return finish(Error{Code::Unavailable, "the slot's master has stopped responding"});
    if (const auto error = findStrayKeys(*master)) return finish(*error);
    finish(Place(master->place));
  });
}

/// Queries one server. Its certificate may also name its announced host name or the configured host, because managed
/// services often announce IP addresses, while their certificates contain only the configuration endpoint.
void SlotLocator::query(const ClusterMember& member, ServerQuery::NextCommand next_command, ServerQuery::Done done) {
  std::vector<std::string> names{member.endpoint.host};
  for (const auto& name : {member.hostname, seed_host_}) {
    if (config_.credentials->usesTls() && !name.empty() && std::ranges::count(names, name) == 0) names.push_back(name);
  }
  ServerQuery::Request request{member.endpoint, std::move(names), std::move(next_command)};
  queries_.push_back(std::make_unique<ServerQuery>(host_, config_, std::move(request), std::move(done)));
}

void SlotLocator::readTopology() {
  if (pending_.empty()) return finish(*topology_error_);
  const auto source = std::move(pending_.front());
  pending_.pop_front();
  query(source, nextTopologyCommand, [this](const Result<Response>& response) {
    if (response) {
      const auto used = useTopology(*response);
      if (used) {
        pending_.clear();
        return survey([](const ClusterMember& member) { return member.is_master; }, [this] { chooseMaster(); });
      }
      // Replace any earlier error, because an error from a server that responds is more useful than a failure to
      // connect.
      topology_error_ = withServerName(*response, used.error());
    }
    if (!topology_error_) topology_error_ = response.error();
    if (!is_cluster_) return finish(Error(*topology_error_));
    ++first_source_;
    readTopology();
  });
}

Result<void> SlotLocator::useTopology(const Response& response) {
  const auto& source = response.place.endpoint;
  const bool is_seed = std::ranges::count(config_.servers, source) > 0;
  if (response.info.mode != "cluster") {
    is_cluster_ = !is_seed;
    return Error{Code::Unavailable, "the server is no longer in cluster mode"};
  }
  const auto& topology = response.replies.back();
  if (!topology) return topology.error();
  lists_all_masters_ = response.replies.size() == 1;
  auto members = lists_all_masters_ ? clusterMembersOf(**topology, source.host, config_.credentials->usesTls())
                                    : slotServersOf(**topology, source.host);
  // Reject a topology that has no known member, unless it comes from a configured server. A remembered address may
  // since have been assigned to a server of another cluster, which is common in Kubernetes.
  const auto is_known = [this](const ClusterMember& member) {
    return std::ranges::count(members_, member.id, &ClusterMember::id) > 0;
  };
  if (!is_seed && std::ranges::none_of(members, is_known)) {
    return Error{Code::Unavailable, "the server now belongs to another Redis Cluster"};
  }
  if (is_seed && response.place.tls_name == source.host) seed_host_ = source.host;
  if (!lists_all_masters_) keepFormerMaster(members);
  members_ = std::move(members);
  return {};
}

/// Keeps the previously used master in `members`. CLUSTER SLOTS can omit a master that has just handed over its slots,
/// but only that server can prove that the handover lost no write.
void SlotLocator::keepFormerMaster(std::vector<ClusterMember>& members) const {
  const auto former = std::ranges::find(members_, used_.id, &ClusterMember::id);
  if (former == members_.end() || std::ranges::count(members, used_.id, &ClusterMember::id) > 0) return;
  members.emplace_back(*former).is_master = false;
}

/// Queries the members that match `is_wanted` about the log's slot, adds the results to `reports_`, and calls `done`.
void SlotLocator::survey(const std::function<bool(const ClusterMember&)>& is_wanted, std::function<void()> done) {
  std::ranges::copy_if(members_, std::back_inserter(pending_), is_wanted);
  survey_done_ = std::move(done);
  continueSurvey();
}

void SlotLocator::continueSurvey() {
  const auto next_command = [this](const Response& response) { return nextSurveyCommand(config_, response); };
  for (; !pending_.empty() && running_ < kMaxParallelQueries; pending_.pop_front()) {
    ++running_;
    query(pending_.front(), next_command, [this, member = pending_.front()](const Result<Response>& response) {
      --running_;
      reports_.push_back({member, response});
      continueSurvey();
    });
  }
  if (running_ == 0) std::exchange(survey_done_, nullptr)();
}

/// Records each master's run ID. A master that does not respond keeps the run ID that it had before.
void SlotLocator::rememberMasters() {
  auto known = std::exchange(earlier_masters_, {});
  for (const auto& [member, response] : reports_) {
    earlier_masters_[member.id] = response ? response->info.run : known[member.id];
  }
}

void SlotLocator::chooseMaster() {
  if (std::exchange(is_first_survey_, false)) rememberMasters();
  for (const auto& [member, response] : reports_)
    saw_migration_ = saw_migration_ || (response && isMigrating(*response));
  const auto found = std::ranges::find_if(
      reports_, [](const Report& report) { return report.response && guardReply(*report.response); });
  if (found == reports_.end()) return finish(whyNoMaster());
  const auto master = *found->response;
  if (const auto error = findStrayKeys(master)) return finish(*error);
  found_ = {found->member.id, master.info.run};
  reached_.clear();
  for (const auto& [member, response] : reports_) {
    if (response) reached_.insert(member.id);
  }
  // Also query the replicas. After a failover, the former master is among them, and can prove that no write was lost.
  const auto may_be_former_master = [this, shard = found->member.shard](const ClusterMember& member) {
    return !member.is_master && (member.shard == shard || member.id == used_.id);
  };
  survey(may_be_former_master, [this, master] { finish(placeOf(master)); });
}

Error SlotLocator::whyNoMaster() const {
  // Sorted, so that the message does not change with the order of the responses.
  std::vector<std::string> reasons;
  for (const auto& [member, response] : reports_) {
    const auto& error = response ? guardReply(*response).error() : response.error();
    if (response && isMigrating(*response)) {
      return {Code::Unavailable,
              "hash slot " + slot_ + " is being migrated from " + response->place.endpoint.text() + kRepairAdvice};
    }
    if (error.text.starts_with("MOVED ")) continue;
    reasons.push_back(response ? response->place.endpoint.text() + ": " + error.text : error.text);
  }
  const auto reason = reasons.empty() ? "" : ": " + std::ranges::min(reasons);
  return {Code::Unavailable, "no master of the Redis Cluster serves hash slot " + slot_ + reason};
}

std::optional<Error> SlotLocator::findStrayKeys(const Response& master) const {
  for (const auto& [member, response] : reports_) {
    if (!response) continue;
    const bool is_other_master = response->info.role == "master" && response->info.run != master.info.run;
    if (!is_other_master || logKeysOf(*response) != LogKeys::Some) continue;
    return Error{Code::Unavailable, "hash slot " + slot_ + " belongs to " + master.place.endpoint.text() + ", but " +
                                        response->place.endpoint.text() + " also has keys in it" + kRepairAdvice};
  }
  return std::nullopt;
}

/// Whether the server that the node has used before has passed the whole log to `master`.
bool SlotLocator::isCompleteHandover(const Response& master) const {
  const auto* const previous = responseOf(used_.run);
  if (previous == nullptr || !hasAllWritesOf(master.info, *previous)) return false;
  const bool has_migrated = previous->info.role == "master";
  const auto target = earlier_masters_.find(found_.id);
  return !has_migrated || (target != earlier_masters_.end() && target->second == found_.run);
}

/// Returns true unless every master has been searched for keys of the log. A cancelled migration does not show which
/// master was its target, so any of them may hold such keys.
bool SlotLocator::mayHaveMissedKeys() const {
  const auto is_unsearched = [this](const auto& master) {
    const auto* const response = responseOf(master.second);
    return response == nullptr || (response->info.role == "master" && logKeysOf(*response) == LogKeys::Unknown);
  };
  return !lists_all_masters_ || std::ranges::any_of(earlier_masters_, is_unsearched);
}

const SlotLocator::Response* SlotLocator::responseOf(const std::string& run) const {
  for (const auto& [member, response] : reports_) {
    if (response && response->info.run == run) return &*response;
  }
  return nullptr;
}

Place SlotLocator::placeOf(const Response& master) const {
  auto place = master.place;
  place.cluster_run = master.info.run;
  const bool has_moved = !used_.id.empty() && used_.id != found_.id;
  const bool is_incomplete = has_moved && !isCompleteHandover(master);
  place.may_lack_keys = saw_migration_ && (has_moved ? is_incomplete : mayHaveMissedKeys());
  if (is_incomplete) return place;
  for (const auto& [member, response] : reports_) {
    if (!response || response->info.run == master.info.run) continue;
    if (hasAllWritesOf(master.info, *response)) place.predecessors += response->info.run + " ";
  }
  return place;
}

void SlotLocator::settle() {
  used_ = found_;
  is_first_survey_ = true;
  saw_migration_ = false;
}

void SlotLocator::clearSearch() {
  pending_.clear();
  running_ = 0;
  reports_.clear();
  queries_.clear();
  topology_error_.reset();
}

void SlotLocator::finish(const Result<Place>& result) {
  if (!result) ++first_source_;
  clearSearch();
  std::exchange(done_, nullptr)(result);
}

}  // namespace sse::redis
