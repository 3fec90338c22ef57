#include "transport/redis/handover.h"

#include <utility>

namespace sse::redis {
namespace {

/// Publishes wait this much longer after a failover if the former master is unreachable.
constexpr Duration kFormerMasterTimeout{1'500};

}  // namespace

/// After a failover, both servers record where the old replication history ended for them. If the former master had
/// writes that the new one lacks, it needs a full resynchronization, which erases that record.
bool hasInheritedAllWrites(const ServerInfo& master, const ServerInfo& replica) {
  const auto& inherited = master.previous_history;
  const auto ends_in_time = [&inherited](const ReplicationHistory& history) {
    return history.id == inherited.id && history.length <= inherited.length;
  };
  return inherited.length > 0 && (ends_in_time(replica.history) || ends_in_time(replica.previous_history));
}

void Handover::remember(const Place& place, std::string run, std::string history) {
  endpoint_ = place.endpoint;
  address_ = place.address;
  run_ = std::move(run);
  history_ = std::move(history);
}

void Handover::verify(const ServerInfo& master, Done done) {
  query_.reset();
  const bool is_successor = !history_.empty() && master.run != run_ && master.previous_history.id == history_;
  if (!is_successor || !master.has_replicas) return done("");
  auto on_response = [run = run_, master, done = std::move(done)](const Result<ServerQuery::Response>& response) {
    if (!response) return done("");
    const auto& former = response->info;
    const bool follows = former.run == run && former.role != "master" && former.history.id == master.history.id;
    done(follows && hasInheritedAllWrites(master, former) ? run : "");
  };
  ServerQuery::Request request{
      .endpoint = {address_, endpoint_.port}, .tls_names = {endpoint_.host}, .timeout = kFormerMasterTimeout};
  query_ = std::make_unique<ServerQuery>(host_, config_, std::move(request), std::move(on_response));
}

}  // namespace sse::redis
