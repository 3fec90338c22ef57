#include "sse/conformance/report.h"

#include <algorithm>
#include <exception>

namespace sse::conformance {
namespace {

constexpr std::size_t kMostFindings = 12;
constexpr std::size_t kLongestQuote = 120;

struct Alias {
  std::string_view name;
  std::string_view released;  ///< the check's name in version 0.2.0, which scripts may still pass to `--only`
};

constexpr Alias kAliases[] = {
    {"auth: each request gets exactly one decision, immediately or later",
     "auth: each question is answered, at once or exactly once later"},
    {"auth: the same request gets the same decision", "auth: the same question gets the same answer"},
    {"auth: invalid credentials cause no crash and are never allowed",
     "auth: credentials that are garbage are survived and never allowed"},
    {"auth: publishers may end runs, and invalid credentials may not",
     "auth: who may publish may end, and garbage may not"},
    {"descriptor: matches this SDK and compiler", "descriptor: is made for this SDK by this compiler"},
    {"discovery: clock jumps are tolerated", "discovery: a clock that jumps does no harm"},
    {"life: instances are created and destroyed without leaks", "life: instances are made and freed without leaks"},
    {"life: calling stop twice or without start is safe", "life: stop without start and a second stop do no harm"},
    {"life: start, drain and stop work while the clock runs and jumps",
     "life: it starts, drains and stops while the clock runs and jumps"},
    {"life: a full worker queue is tolerated", "life: a host without room for blocking calls does no harm"},
    {"names: metrics and log messages follow the naming conventions",
     "names: metrics and log lines are named as they should be"},
    {"protocol: every request gets a valid response without blocking",
     "protocol: every request gets a good answer at once"},
    {"protocol: steps handle failed Edits and missing events",
     "protocol: steps cope with Edits that fail and events that are missing"},
    {"protocol: steps copy the request data that they need", "protocol: steps own what they need of the request"},
    {"settings: the defaults are accepted, or the error names the missing key",
     "settings: the defaults are taken, or the key that lacks a value is named"},
    {"settings: the --set values are accepted, and configure starts nothing",
     "settings: the given ones are taken, and nothing is begun"},
    {"settings: any value that the option table allows is accepted, or the error names its key",
     "settings: what the table lets through is taken or refused by its key"},
    {"settings: a reload without changes succeeds", "settings: a reload without changes is no failure"},
    {"log: events are numbered, and delivered once, in order and unchanged",
     "log: events are numbered, and handed over once, in order, unchanged"},
    {"log: a repeated Idempotency-Key returns the first event's number",
     "log: an Idempotency-Key gives the first event's number"},
    {"log: events for several channels appear in each of them", "log: events for several channels are in each of them"},
    {"log: marks are preserved, including those of events without a body",
     "log: marks come back whole, also of events without a body"},
    {"log: the log continues after a restart", "log: it goes on after a restart"},
    {"transport: declares its guarantees and protocols", "transport: says what it offers"},
    {"transport: a starting node receives its peer's events and checkpoint",
     "transport: a node that starts gets what its peer has, and the peer's checkpoint"},
    {"transport: a broken connection resumes without loss or duplicates",
     "transport: a broken connection goes on without loss or repeat"},
    {"transport: evicted events are reported as a hole", "transport: what is no longer kept is told as a hole"},
    {"transport: a removed peer is disconnected", "transport: a peer that was removed is left alone"},
    {"transport: invalid data from unknown clients is tolerated", "transport: strangers' bytes are survived"},
    {"transport: a stalled peer uses bounded memory and does not delay others",
     "transport: a peer that stands still costs no memory and delays nobody"},
    {"transport: events are acknowledged only when every peer has them",
     "transport: only what every peer has is acknowledged"},
};

bool isSelected(std::string_view check, std::string_view only) {
  if (check.find(only) != std::string_view::npos) return true;
  const auto* alias = std::ranges::find(kAliases, check, &Alias::name);
  return alias != std::end(kAliases) && alias->released.find(only) != std::string_view::npos;
}

}  // namespace

bool Check::expect(bool holds, const std::string& expected, const std::string& found, const std::string& advice) {
  if (!holds) fail("expected " + expected + ", found " + found + "; " + advice);
  return holds;
}

void Check::fail(const std::string& finding) {
  const bool known = std::find(findings_.begin(), findings_.end(), finding) != findings_.end();
  if (!known && findings_.size() < kMostFindings) findings_.push_back(finding);
}

void Check::skip(const std::string& reason) { skipped_ = reason; }

bool Report::run(const std::string& check, const std::function<void(Check&)>& body) {
  if (!isSelected(check, only_)) return true;
  if (begun_) begun_(check);
  Check under_way;
  const bool excluded = std::ranges::any_of(excluded_, [&](const auto& part) { return isSelected(check, part); });
  const auto thrown = thrownBy([&] { excluded ? under_way.skip("excluded by --skip") : body(under_way); });
  if (!thrown.empty())
    under_way.fail("expected the check to finish, found an exception in the check itself: " + thrown);
  Outcome outcome{check, Outcome::Verdict::Passed, std::move(under_way.findings_)};
  if (!outcome.findings.empty()) {
    outcome.verdict = Outcome::Verdict::Failed;
    ++failed_;
  } else if (under_way.skipped()) {
    outcome.verdict = Outcome::Verdict::Skipped;
    outcome.findings.push_back(under_way.skipped_);
    ++skipped_;
  } else {
    ++passed_;
  }
  if (told_) told_(outcome);
  return outcome.verdict != Outcome::Verdict::Failed;
}

std::string thrownBy(const std::function<void()>& call) {
  try {
    call();
    return {};
  } catch (const std::exception& error) {
    return inQuotes(error.what());
  } catch (...) {
    return "an exception of an unknown type";
  }
}

std::string inQuotes(std::string_view text) {
  std::string shown(text.substr(0, kLongestQuote));
  for (char& c : shown) {
    if (static_cast<unsigned char>(c) < 0x20 || static_cast<unsigned char>(c) > 0x7e) c = '.';
  }
  return '"' + shown + (text.size() > kLongestQuote ? "…\"" : "\"");
}

}  // namespace sse::conformance
