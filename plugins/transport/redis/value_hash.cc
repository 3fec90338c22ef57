#include "transport/redis/value_hash.h"

#include <algorithm>
#include <string>
#include <utility>

#include "sse/units.h"

namespace sse::redis {
namespace {

constexpr std::size_t kFirstPageRows = 4;
constexpr std::size_t kMaxPageRows = 256;
constexpr std::size_t kRowPageBytes = 1 << 20;

/// Reads the reply to HSCAN: a cursor, then names and values in turn. `count` rows were requested. CopyAnswered::next
/// is `<run ID><cursor> <count>`, where the count for the next request is adapted to the size of the rows so far.
void readRows(const std::string& run, std::size_t count, const redisReply& reply, CopyAnswered& answer) {
  const auto parts = itemsOf(reply);
  if (parts.size() != 2) {
    answer.outcome = Error{Code::System, "expected saved values, got a different reply"};
    return;
  }
  std::size_t bytes = 1;
  const auto texts = itemsOf(*parts[1]);
  for (std::size_t i = 0; i + 1 < texts.size(); i += 2) {
    const auto channel = textOf(*texts[i]);
    if (!channel.empty()) answer.rows.push_back({std::string(channel), std::string(textOf(*texts[i + 1]))});
    bytes += texts[i + 1]->len;
  }
  if (textOf(*parts[0]) == "0") return;
  count = std::clamp(kRowPageBytes * answer.rows.size() / bytes, std::size_t{1}, std::min(4 * count, kMaxPageRows));
  answer.next = run + std::string(textOf(*parts[0])) + " " + std::to_string(count);
}

}  // namespace

ValueHash::ValueHash(Host& host, const RedisConfig& config)
    : host_(host), config_(config), lags_(host.bus().wanted(CopyAnswered::kTopic)) {
  auto& bus = host.bus();
  subscriptions_.push_back(bus.subscribe<CopyWanted>([this](const CopyWanted& wanted) { read(wanted); }));
  subscriptions_.push_back(bus.subscribe<CopyOffered>([this](const CopyOffered& offered) { save(offered); }));
  subscriptions_.push_back(bus.subscribe<CopyLagChanged>([this](const CopyLagChanged& now) { lags_ = now.lags; }));
}

void ValueHash::use(std::shared_ptr<Session> session, const Tag& log) {
  session_ = std::move(session);
  log_ = log;
}

Connection::Done ValueHash::answerBy(std::uint64_t ticket, Read read) const {
  return [&bus = host_.bus(), ticket, read = std::move(read)](const Result<Reply>& reply) {
    CopyAnswered answer{ticket};
    if (reply) {
      read(**reply, answer);
    } else {
      answer.outcome = reply.error();
    }
    bus.publish(std::move(answer));
  };
}

void ValueHash::refuse(std::uint64_t ticket) const {
  host_.bus().publish(CopyAnswered{ticket, Error{Code::Unavailable, "the connection to Redis has ended"}});
}

void ValueHash::read(const CopyWanted& wanted) {
  if (!session_) return refuse(wanted.ticket);
  const auto run = session_->info().run;
  if (!wanted.rows_from) {
    const auto read_state = [run](const redisReply& reply, CopyAnswered& answer) {
      answer.state = textOf(reply);
      answer.version = run + answer.state;
    };
    return session_->command({"HGET", config_.values, ""}, answerBy(wanted.ticket, read_state));
  }
  const auto from = wanted.rows_from->empty() ? run + "0 " + std::to_string(kFirstPageRows) : *wanted.rows_from;
  const auto space = from.rfind(' ');
  if (!from.starts_with(run) || space == std::string::npos) return refuse(wanted.ticket);
  const auto count = parseNumber<std::size_t>(from.substr(space + 1)).value_or(kFirstPageRows);
  session_->command(
      {"HSCAN", config_.values, from.substr(run.size(), space - run.size()), "COUNT", std::to_string(count)},
      answerBy(wanted.ticket, std::bind_front(readRows, run, count)));
}

void ValueHash::save(const CopyOffered& offered) {
  if (!session_ || !offered.version.starts_with(session_->info().run)) return refuse(offered.ticket);
  const auto format = std::to_string(kFormat);
  const auto before = std::string_view(offered.version).substr(session_->info().run.size());
  std::vector<std::string_view> words{format, text(log_), config_.values, before};
  for (const auto& row : offered.rows) words.insert(words.end(), {row.channel, row.bytes});
  words.insert(words.end(), {"", offered.state});
  session_->call(Script::Save, words, answerBy(offered.ticket, [](const redisReply& reply, CopyAnswered& answer) {
                   if (reply.integer == 0)
                     answer.outcome = Error{Code::Conflict, "another node has saved the values first"};
                 }));
}

}  // namespace sse::redis
