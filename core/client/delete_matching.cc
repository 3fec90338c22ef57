#include "client/delete_matching.h"

#include <map>
#include <sstream>

#include <nlohmann/json.hpp>

#include "client/progress.h"

namespace sse::client {
namespace {

/// Maps each channel name to whether the channel is a Durable Stream.
using FoundChannels = std::map<std::string, bool>;

constexpr const char* kDeletionScope =
    "delete: events in other channels remain, including those addressed to one client, and those that were also "
    "published to a matching channel";

Result<void> addChannels(const std::string& page, FoundChannels& found) {
  std::istringstream lines(page);
  for (std::string line; std::getline(lines, line);) {
    auto row = nlohmann::json::parse(line, nullptr, false);
    if (!row.is_object() || !row["channel"].is_string() || !row["durable"].is_boolean()) {
      return Error{Code::System, "expected a list of channels in the response; check the URL and any proxy"};
    }
    found[row["channel"].get<std::string>()] |= row["durable"].get<bool>();
  }
  return {};
}

Result<FoundChannels> findChannels(AdminClient& node, const std::string& pattern, ProgressLines& progress) {
  FoundChannels found;
  const auto scanned = node.scan("/export/channels?match=" + percentEncoded(pattern), [&](const auto& page) {
    auto added = addChannels(page.text, found);
    progress.report("delete: searched " + std::to_string(page.percent) + "%, found " +
                    counted(found.size(), "channel"));
    return added;
  });
  if (!scanned) return scanned.error();
  return found;
}

std::string streamRoute(const std::string& name) { return "/v1/stream/" + percentEncoded(name); }

Result<void> deleteChannel(AdminClient& node, const std::string& name, bool is_durable) {
  if (is_durable) {
    // Status 410 also means deleted: the Durable Streams plugin returns it while it keeps the events for the stream's
    // forks, which are other streams that share its events.
    const auto response = node.send("DELETE", streamRoute(name));
    if (!response) return response.error();
    if (response->status < 300 || response->status == 410) return {};
    // With 404, the stream has expired or the plugin is no longer enabled. Its events can remain in storage, so
    // continue and delete it as an ordinary channel.
    if (response->status != 404) return Error{Code::System, response->problem};
  }
  // Pass the name in the query. In the path, a proxy could normalize `a/../b` into another channel's name.
  const auto response = node.send("DELETE", "/channel?channel=" + percentEncoded(name));
  if (!response) return response.error();
  if (response->status >= 300) return Error{Code::System, response->problem};
  return {};
}

/// Reports the deleted Durable Streams whose events are kept for their forks. Call it after all deletions, which may
/// have included those forks. Repeating the DELETE also erases the events of a stream whose last fork is gone.
Result<void> checkForks(AdminClient& node, const FoundChannels& found, std::ostream& errors) {
  std::uint64_t retained = 0;
  for (const auto& [name, is_durable] : found) {
    if (!is_durable) continue;
    const auto response = node.send("DELETE", streamRoute(name));
    if (!response) return response.error();
    if (response->status < 300 || response->status == 404) continue;
    if (response->status != 410) return Error{Code::System, name + ": " + response->problem};
    errors << "delete: " << name << ": this Durable Stream is deleted, but its forks still read its events"
           << std::endl;
    ++retained;
  }
  if (retained == 0) return {};
  return Error{Code::Conflict, "the events of " + counted(retained, "Durable Stream") +
                                   " remain in storage; delete the forks, and repeat this command"};
}

}  // namespace

Result<void> deleteMatching(AdminClient& node, const std::string& pattern, bool confirmed, std::ostream& out,
                            std::ostream& errors) {
  ProgressLines progress(errors);
  const auto found = findChannels(node, pattern, progress);
  if (!found) return found.error();
  const auto total = counted(found->size(), "channel");
  std::uint64_t done = 0;
  std::uint64_t streams = 0;
  for (const auto& [name, is_durable] : *found) {
    if (const auto deleted = confirmed ? deleteChannel(node, name, is_durable) : Result<void>(); !deleted) {
      std::ostringstream text;
      text << name << ": " << deleted.error().text << "; deleted " << done << " of " << total
           << ", so repeat this command for the rest";
      return Error{deleted.error().code, text.str()};
    }
    out << name << std::endl;
    ++done;
    streams += is_durable ? 1 : 0;
    if (confirmed) progress.report("delete: deleted " + std::to_string(done) + " of " + total);
  }
  // Send one deletion even if nothing matched, because only a deletion makes the `disk` transport overwrite the text of
  // expired events. The pattern's own text is a safe channel name for this, because it matches the pattern.
  if (confirmed && found->empty()) {
    if (auto deleted = deleteChannel(node, pattern, false); !deleted) return deleted;
  }
  errors << "delete: " << (confirmed ? "deleted " : "would delete ") << total
         << (streams > 0 ? ", including " + counted(streams, "Durable Stream") : "")
         << (confirmed || found->empty() ? "" : "; this was a dry run, so add --yes to delete them") << '\n'
         << kDeletionScope << std::endl;
  return confirmed ? checkForks(node, *found, errors) : Result<void>();
}

}  // namespace sse::client
