// Checks of the saved copy of the current values, which a persistent transport keeps next to its log. The copy consists
// of one *row* for each channel and one opaque *state* string. Its *version* lets the transport detect concurrent saves
// (see sse/values.h).
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sse/conformance/log_node.h"
#include "sse/conformance/text.h"
#include "sse/conformance/transport_checks.h"
#include "sse/value_budget.h"
#include "sse/values.h"

namespace sse::conformance {
namespace {

using SavedRows = std::map<std::string, std::string>;

constexpr std::string_view kOwnState = "sse-plugin-check ";

/// A node that reads and writes the saved copy, with one request at a time.
class CopyNode {
 public:
  CopyNode(Check& check, const Subject& subject, const std::string& name) : node(check, subject, name), check_(check) {
    subscription_ = bus().subscribe<CopyAnswered>([this](const CopyAnswered& response) {
      if (response.ticket == ticket_) response_ = response;
    });
  }

  /// Call this once `node` runs. Returns false if the copy belongs to a real node, or cannot be read.
  bool open() {
    bus().publish(ValueBudgetChanged{std::uint64_t{16} << 20U});
    const auto current = readState();
    if (!current) return false;
    return check_.expect(current->state.empty() || current->state.starts_with(kOwnState), "storage without real data",
                         "the saved values of a node", "run the check on empty storage, since it overwrites them");
  }
  bool run() { return node.run() && open(); }

  std::optional<CopyAnswered> readState() { return expectSuccess(request(CopyWanted{})); }

  /// Asks the transport to save `rows` with a new, random state string, provided that the copy is still at `version`.
  std::optional<CopyAnswered> offer(const std::string& version, const SavedRows& rows) {
    CopyOffered message{.version = version, .rows = {}, .state = std::string(kOwnState) + randomLetters(12) + "\n2\n"};
    for (const auto& [channel, bytes] : rows) message.rows.push_back({channel, bytes});
    offered_state = message.state;
    return request(std::move(message));
  }

  bool save(const SavedRows& rows) {
    const auto current = readState();
    return current && expectSuccess(offer(current->version, rows));
  }

  /// Checks that the copy's state equals `state`, and that its rows for channels starting with `prefix` equal `rows`.
  void expectCopy(const std::string& prefix, const SavedRows& rows, const std::string& state, const std::string& when) {
    if (const auto current = readState(); current && current->state != state) {
      check_.expect(false, "the state of the last successful save " + when, inQuotes(current->state),
                    "store CopyOffered::state unchanged, together with the rows");
    }
    auto found = readRows();
    std::erase_if(found, [&](const auto& row) { return !row.first.starts_with(prefix) || row.second.empty(); });
    const auto [in_found, in_rows] = std::ranges::mismatch(found, rows);
    if (in_found == found.end() && in_rows == rows.end()) return;
    const bool is_extra = in_rows == rows.end() || (in_found != found.end() && in_found->first < in_rows->first);
    check_.expect(false, "the rows of all successful saves " + when,
                  is_extra ? "the extra row " + inQuotes(in_found->first)
                           : "the row " + inQuotes(in_rows->first) + " missing or changed",
                  "replace each offered row, delete those with empty bytes, and return all others page by page");
  }

  /// Tries to leave no copy behind, so that a node can start on this storage.
  void erase(const SavedRows& rows) {
    const auto current = check_.failed() ? std::nullopt : readState();
    if (!current) return;
    CopyOffered message{.version = current->version, .rows = {}, .state = {}};
    for (const auto& [channel, bytes] : rows) message.rows.push_back({channel, ""});
    (void)request(std::move(message));
  }

  LogNode node;
  std::string offered_state;  ///< the state string that the last call of `offer` sent

 private:
  Bus& bus() { return node.instance().host().bus(); }

  template <typename Message>
  std::optional<CopyAnswered> request(Message message) {
    response_.reset();
    message.ticket = ++ticket_;
    bus().publish(std::move(message));
    check_.expect(node.await([this] { return response_.has_value(); }), "a CopyAnswered", "none within --timeout",
                  "respond to each CopyWanted and CopyOffered, with its ticket");
    return std::move(response_);
  }

  std::optional<CopyAnswered> expectSuccess(std::optional<CopyAnswered> response) {
    if (!response || response->outcome) return response;
    check_.expect(false, "the saved copy to be read and written", inQuotes(response->outcome.error().text),
                  "accept an offer whose version is the one that you returned last");
    return std::nullopt;
  }

  SavedRows readRows() {
    constexpr int kMaxPages = 10'000;
    SavedRows rows;
    std::string from;
    for (int pages = 0; pages < kMaxPages; ++pages) {
      auto page = expectSuccess(request(CopyWanted{.rows_from = from}));
      if (!page) return rows;
      for (auto& row : page->rows) rows[row.channel] = std::move(row.bytes);
      if (page->next.empty()) return rows;
      from = page->next;
    }
    check_.expect(false, "a last page of rows", "10,000 pages", "leave `next` empty on the last page");
    return rows;
  }

  Check& check_;
  std::uint64_t ticket_ = 0;
  std::optional<CopyAnswered> response_;
  Registration subscription_;
};

/// Rows with unusual channel names and every byte value.
SavedRows unusualRows(const std::string& prefix) {
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes += static_cast<char>(byte);
  return {{prefix + "a", "1\ndata: 1\n"}, {prefix + "A", "2"}, {prefix + "/\xC3\xA4 b.*>=\"\\..", bytes}};
}

/// `winner` saves after `loser` has read the version, so the save of `loser` must fail.
void expectConflict(Check& check, CopyNode& winner, CopyNode& loser) {
  const auto prefix = randomLetters(12);
  const SavedRows rows{{prefix + "a", "new"}, {prefix + "b", "new"}};
  if (!winner.save({{prefix + "a", "first"}})) return;
  const auto outdated = loser.readState();
  if (!outdated || !winner.save(rows)) return;
  const auto state = winner.offered_state;
  const auto response =
      loser.offer(outdated->version, {{prefix + "a", "old"}, {prefix + "b", ""}, {prefix + "c", "c"}});
  if (!response) return;
  check.expect(!response->outcome && response->outcome.error().code == Code::Conflict,
               "Code::Conflict for a save with an outdated version", response->outcome ? "success" : "another error",
               "compare the version and store the rows in one atomic step");
  loser.expectCopy(prefix, rows, state, "after a conflict");
  winner.erase(rows);
}

}  // namespace

void checkCopyRows(Check& check, const Subject& subject) {
  CopyNode copy(check, subject, "a");
  if (!copy.run()) return;
  const auto prefix = randomLetters(12);
  auto rows = unusualRows(prefix);
  if (!copy.save(rows)) return;
  // Save more than a megabyte and more than a thousand rows, so that reading them takes several pages.
  for (int save = 0; save < 6; ++save) {
    SavedRows more;
    for (int i = 0; i < 200; ++i) more[prefix + std::to_string(save * 200 + i)] = std::string(1'000, 'x');
    if (!copy.save(more)) return;
    rows.merge(more);
  }
  if (!copy.save({{prefix + "7", "replaced"}, {prefix + "8", ""}, {prefix + "never stored", ""}})) return;
  rows[prefix + "7"] = "replaced";
  rows.erase(prefix + "8");
  if (!copy.save({})) return;
  copy.expectCopy(prefix, rows, copy.offered_state, "on the same node");
  copy.erase(rows);
}

void checkCopyConflict(Check& check, const Subject& subject) {
  CopyNode copy(check, subject, "a");
  if (copy.run()) expectConflict(check, copy, copy);
}

void checkCopyAfterRestart(Check& check, const Subject& subject) {
  const auto prefix = randomLetters(12);
  const auto rows = unusualRows(prefix);
  std::string state;
  {
    CopyNode copy(check, subject, "a");
    if (!copy.run() || !copy.save(rows)) return;
    state = copy.offered_state;
  }
  CopyNode copy(check, subject, "a");
  if (!copy.run()) return;
  copy.expectCopy(prefix, rows, state, "after a restart");
  copy.erase(rows);
}

void checkSharedCopy(Check& check, const Subject& subject) {
  CopyNode a(check, subject, "a");
  CopyNode b(check, subject, "b");
  const auto prefix = randomLetters(12);
  const auto rows = unusualRows(prefix);
  if (!a.node.runWith(b.node) || !a.open() || !b.open() || !a.save(rows)) return;
  b.expectCopy(prefix, rows, a.offered_state, "on another node");
  b.erase(rows);
  if (!check.failed()) expectConflict(check, a, b);
}

}  // namespace sse::conformance
