#include "command/export_download.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/clock.h"

namespace sse::command {
namespace {

/// Returns the first few names, as in `a, b, c, ...`.
std::string firstNames(const std::vector<std::string>& names) {
  constexpr std::size_t kMaxShown = 3;
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), kMaxShown); ++i) text.append(i == 0 ? "" : ", ").append(names[i]);
  return names.size() > kMaxShown ? text + ", ..." : text;
}

std::string describeEviction(unsigned percent) {
  const std::string evicted =
      percent > 0 ? "about " + std::to_string(percent) + "% of the history" : "a part of the newer events";
  return "retention evicted " + evicted + " before the export could read it; gap records in the file mark where";
}

}  // namespace

ExportDownload::ExportDownload(Options options, std::ostream& errors)
    : options_(std::move(options)), errors_(errors), inventory_(base::unixMilliseconds()) {}

Result<void> ExportDownload::run(client::AdminClient& node) {
  auto done = file_.open();
  if (done) done = node.scan("/export", [this](const client::AdminClient::Page& page) { return addPage(page); });
  if (done) done = decoder_.finish();
  if (done) done = checkOmissions();
  if (done) done = file_.write(decoder_.trailer());
  if (done) done = file_.commit();
  if (done) printSummary();
  return done;
}

Result<void> ExportDownload::addPage(const client::AdminClient::Page& page) {
  durable_streams_ = page.durable_streams;
  values_incomplete_ = page.values_incomplete || page.values_uncertain;
  evicted_percent_ = page.evicted_percent;
  if (page.values_incomplete && !options_.accept_incomplete_values) {
    return Error{Code::Conflict,
                 "the node's /status warns that current values may be stale or missing; publish them again if "
                 "necessary, and add --accept-incomplete-values"};
  }
  for (std::string_view rest = page.text; !rest.empty();) {
    const auto line = rest.substr(0, std::min(rest.find('\n'), rest.size() - 1) + 1);
    rest.remove_prefix(line.size());
    const auto record = decoder_.add(line);
    if (!record) return Error{Code::System, "the download is invalid: " + record.error().text};
    if (*record) inventory_.add(**record);
  }
  bytes_ += page.text.size();
  progress_.report("export: " + std::to_string(page.percent) + "%, " + totals());
  return file_.write(std::string_view(page.text).substr(0, page.text.size() - decoder_.trailer().size()));
}

ExportDownload::UnfinishedRuns ExportDownload::unfinishedRuns() const {
  UnfinishedRuns runs;
  for (auto& name : inventory_.openRuns()) {
    auto& list = evicted_percent_.value_or(0) > 0 && inventory_.mayHaveEndedInGap(name) ? runs.cut_off : runs.open;
    list.push_back(std::move(name));
  }
  return runs;
}

Result<void> ExportDownload::checkOmissions() const {
  std::string found;
  std::string flags;
  if (const auto open = unfinishedRuns().open; !open.empty() && !options_.skip_open_runs) {
    found = client::counted(open.size(), "open run") + " (" + firstNames(open) + ")";
    flags = " --skip-open-runs";
  }
  if (durable_streams_ > 0 && !options_.skip_durable_streams) {
    found += (found.empty() ? "" : " and ") + client::counted(durable_streams_, "Durable Stream");
    flags += " --skip-durable-streams";
  }
  if (found.empty()) return {};
  return Error{Code::Conflict, "found " + found + ", which cannot be exported; to export everything else, add" + flags};
}

std::string ExportDownload::totals() const {
  const auto& counts = inventory_.counts();
  return client::counted(counts.events, "event") + ", " + client::counted(counts.finished_runs, "finished run") + ", " +
         client::counted(counts.values, "value") + ", " + client::counted(bytes_, "byte");
}

void ExportDownload::printSummary() const {
  const auto note = [this](std::uint64_t count, const char* noun, const std::string& reason) {
    if (count > 0) errors_ << "export: skipped " << client::counted(count, noun) << reason << '\n';
  };
  if (evicted_percent_) errors_ << "export: " << describeEviction(*evicted_percent_) << '\n';
  const auto runs = unfinishedRuns();
  note(runs.open.size(), "open run", "");
  note(runs.cut_off.size(), "run", " whose end may have been evicted (" + firstNames(runs.cut_off) + ")");
  note(durable_streams_, "Durable Stream", "");
  note(inventory_.counts().incomplete_runs, "finished run", " of which storage has evicted or lost a part");
  note(inventory_.counts().expired_runs, "finished run", " whose ttl has passed");
  if (values_incomplete_) errors_ << "export: current values may be stale or missing\n";
  errors_ << "export: wrote " << totals() << std::endl;
}

}  // namespace sse::command
