#include "api/export/scans.h"

#include <utility>

#include "api/export/channel_scan.h"
#include "api/export/export_scan.h"
#include "base/tag.h"
#include "sse/messages.h"
#include "sse/units.h"

namespace sse::api {
namespace {

std::string patternNameOf(const Scans::Query& query) { return query.pattern ? query.pattern->name() : ""; }

}  // namespace

Scans::Scans(Parts parts)
    : parts_(std::move(parts)),
      epoch_(text(parts_.node.info->tag)),
      running_(parts_.metrics.gauge("sse_api_exports", "exports and searches for channels that are in progress")),
      rejected_(
          parts_.metrics.counter("sse_api_exports_rejected_total",
                                 "exports and searches for channels rejected because too many were in progress")) {
  on_sync_ = parts_.bus.subscribe<SyncChanged>([this](const SyncChanged& sync) { is_syncing_ = sync.running; });
  on_warning_ = parts_.bus.subscribe<Warned>([this](const Warned& warning) {
    if (warning.id == "values-differ") values_differ_ = true;
    if (warning.id == "values-incomplete") has_warned_of_values_ = true;
  });
}

void Scans::read(Query query, Done done) {
  parts_.control.post([this, query = std::move(query), done = std::move(done)] {
    const auto id = query.cursor.empty() ? start(query) : find(query);
    if (!id) return done(id.error());
    auto& session = sessions_.at(*id);
    session.idle.cancel();
    session.done = done;
    session.deadline = parts_.control.now() + kPageTime;
    fetch(*id);
  });
}

Result<std::uint64_t> Scans::start(const Query& query) {
  auto& node = parts_.node;
  if (node.state.load() == publish::NodeState::Starting || is_syncing_) {
    return Error{Code::Unavailable, "node: it is still loading the history; retry later"};
  }
  if (node.publishing->has_incomplete_import.load()) {
    return Error{Code::Conflict, "import: an import is running or was interrupted, so the data is incomplete"};
  }
  if (!node.can_read_log.load()) {
    return Error{Code::Conflict, "log: it has a format that this version cannot read; use an upgraded node"};
  }
  auto place = sessions_.size() < kMaxScans ? node.pages.take() : nullptr;
  if (!place) {
    rejected_.add();
    return Error{Code::LimitReached, "export: this node runs at most " + std::to_string(kMaxScans) +
                                         " exports and searches for channels at a time; retry later"};
  }
  std::shared_ptr<Scan> scan;
  if (query.pattern) {
    scan = std::make_shared<ChannelScan>(*node.journal, *query.pattern);
  } else {
    scan = std::make_shared<ExportScan>(*node.journal, node.info->version);
  }
  const auto id = base::randomNumber();
  sessions_.emplace(id, Session{std::move(scan), patternNameOf(query), std::move(place)});
  running_.set(static_cast<std::int64_t>(sessions_.size()));
  return id;
}

Result<std::uint64_t> Scans::find(const Query& query) {
  std::string_view rest = query.cursor;
  if (!rest.starts_with(epoch_ + ".")) {
    return Error{Code::NotFound,
                 "cursor: it belongs to another node, or this node has restarted; start again, with the URL of a "
                 "single node"};
  }
  rest.remove_prefix(epoch_.size() + 1);
  const auto found = sessions_.find(parseNumber<std::uint64_t>(rest.substr(0, rest.find('.'))).value_or(0));
  if (found == sessions_.end() || found->second.pattern != patternNameOf(query)) {
    return Error{Code::Conflict, "cursor: its scan has ended, or no page was requested for " +
                                     std::to_string(parts_.idle_timeout.count() / 1000) + " seconds; start again"};
  }
  const auto& [id, session] = *found;
  if (query.cursor != cursorOf(id, session.pages)) {
    return Error{Code::Conflict, "cursor: it has already been used, so a response was lost; start again"};
  }
  if (session.done) return Error{Code::Unavailable, "cursor: another request is using it; retry later"};
  return id;
}

void Scans::fetch(std::uint64_t id) {
  const auto need = sessions_.at(id).scan->need();
  auto* log = parts_.node.publishing->log;
  if (need.kind == Scan::Need::Kind::Page) {
    return parts_.read_log(need.after, need.until, [this, id](const Scan::LogPage& page) { advance(id, page); });
  }
  if (need.kind == Scan::Need::Kind::Nothing || log == nullptr) return advance(id, {});
  log->catchUp([this, id](bool is_current) {
    parts_.control.post([this, id, is_current] {
      if (is_current) return advance(id, {});
      respond(id, Error{Code::Unavailable, "log: storage is unavailable, or this node lags behind it; retry later"});
    });
  });
}

void Scans::advance(std::uint64_t id, Scan::LogPage page) {
  parts_.node.offload([this, id, scan = sessions_.at(id).scan, page = std::move(page)] {
    std::string text;
    auto outcome = scan->advance(page, text);
    parts_.control.post(
        [this, id, outcome = std::move(outcome), text = std::move(text)] { onAdvanced(id, outcome, text); });
  });
}

void Scans::onAdvanced(std::uint64_t id, const Result<void>& outcome, const std::string& text) {
  auto& session = sessions_.at(id);
  session.text += text;
  const bool is_full = session.text.size() >= kPageBytes || parts_.control.now() >= session.deadline;
  if (!outcome || is_full || session.scan->status().finished) return respond(id, outcome);
  fetch(id);
}

void Scans::respond(std::uint64_t id, const Result<void>& outcome) {
  auto& session = sessions_.at(id);
  const auto done = std::exchange(session.done, nullptr);
  session.idle = parts_.control.after(parts_.idle_timeout, [this, id] { discard(id); });
  if (!outcome) {
    // Before the first page, the client has no cursor with which it could continue.
    if (outcome.error().code != Code::Unavailable || session.pages == 0) discard(id);
    return done(outcome.error());
  }
  const auto status = session.scan->status();
  const auto* values = parts_.node.journal->values();
  const bool lacks_values = values_differ_ || (values != nullptr && values->hasLostChanges());
  Page page{std::exchange(session.text, {}), status.finished ? "" : cursorOf(id, ++session.pages), status, lacks_values,
            has_warned_of_values_ && !lacks_values};
  if (status.finished) discard(id);
  done(std::move(page));
}

void Scans::discard(std::uint64_t id) {
  sessions_.erase(id);
  running_.set(static_cast<std::int64_t>(sessions_.size()));
}

std::string Scans::cursorOf(std::uint64_t id, std::uint64_t page) const {
  return epoch_ + "." + std::to_string(id) + "." + std::to_string(page);
}

}  // namespace sse::api
