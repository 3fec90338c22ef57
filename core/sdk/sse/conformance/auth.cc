#include "sse/conformance/auth.h"

#include <algorithm>
#include <array>
#include <thread>
#include <vector>

#include "sse/conformance/answers.h"
#include "sse/conformance/instance.h"
#include "sse/internal/observed_instance.h"

namespace sse::conformance {
namespace {

using namespace std::chrono_literals;
using Verdict = Decision::Verdict;

constexpr std::size_t kThreads = 8;
constexpr int kRounds = 200;
constexpr int kRoundsWithService = 4;  // few enough for the queue of an HTTP client
constexpr auto kSoon = 5s;
constexpr auto kMaxServiceTimeout = 2min;  // on the simulated clock

const char* nameOf(Verdict verdict) {
  constexpr std::array kNames{"Allow", "Deny", "Unauthorized", "Abstain", "Later", "Unavailable"};
  const auto at = static_cast<std::size_t>(verdict);
  return at < kNames.size() ? kNames[at] : "no verdict";
}

/// Whether the plugin has contacted a service, and has received neither a response nor an error.
bool isServiceSilent(const ObservedInstance& observed) {
  const auto& traffic = observed.network().traffic();
  return observed.usesNetwork() && traffic.responses == 0 && traffic.failures == 0;
}

/// Waits until everything said Later is answered, then a little longer for what may come twice.
void finish(ObservedInstance& observed, const Answers& answers) {
  auto& instance = observed.instance();
  auto& check = instance.check();
  // Hundreds of requests may be queued for one service, so each decision restarts the timeout.
  for (auto open = answers.open(); open > 0; open = answers.open()) {
    if (!instance.runUntil([&] { return answers.open() < open; }, kSoon)) break;
  }
  // A plugin whose service hangs can decide only after its own timeout, which may be longer than kSoon.
  if (answers.open() > 0 && observed.usesNetwork()) instance.pass(kMaxServiceTimeout, 1s);
  if (answers.open() > 0 && isServiceSilent(observed)) {
    observed.skipIfUnreachable();
  } else {
    check.expect(answers.open() == 0, "each Later to be answered within " + std::to_string(kSoon.count()) + " s",
                 std::to_string(answers.open()) + " without an answer", "call answer on every code path");
  }
  observed.awaitResponses();
  instance.pass(1min, 1s);
  for (const auto& fault : answers.faults()) check.fail(fault);
}

/// Asks on the calling thread and waits for all answers.
std::vector<Decision> ask(ObservedInstance& observed, const std::vector<Question>& questions) {
  Answers answers;
  answers.ask(observed.instance().as<Auth>(), questions);
  finish(observed, answers);
  return answers.decisions();
}

bool hasVerdict(const std::vector<Decision>& decisions, Verdict verdict) {
  return std::ranges::count(decisions, verdict, &Decision::verdict) > 0;
}

/// Requests with well-formed credentials, without which a plugin may never call its service.
std::vector<Question> wellFormedQuestions() {
  return {{.action = Action::Publish, .authorization = "Bearer a.b.c"},
          {.action = Action::Subscribe, .authorization = "Basic YTpi"}};
}

/// Whether the plugin gets a usable response for well-formed credentials. A plugin can reject malformed ones without
/// its service, so such rejections do not show that the service works.
bool decidesWithService(ObservedInstance& observed) {
  if (!observed.usesNetwork()) return false;
  const auto responses = observed.network().traffic().responses;
  const auto decisions = ask(observed, wellFormedQuestions());
  return observed.network().traffic().responses > responses && !hasVerdict(decisions, Verdict::Unavailable);
}

/// Marks the check as skipped if `decisions` show only how the plugin behaves during an outage.
void skipIfUndecided(ObservedInstance& observed, const std::vector<Decision>& decisions) {
  if (observed.skipIfUnreachable()) return;
  if (!hasVerdict(decisions, Verdict::Unavailable)) return;
  const bool has_decided = hasVerdict(decisions, Verdict::Allow) || hasVerdict(decisions, Verdict::Deny) ||
                           hasVerdict(decisions, Verdict::Unauthorized);
  if (!has_decided || !decidesWithService(observed)) {
    observed.instance().check().skip(
        "the plugin returned Unavailable; start its service, and pass the address with --set");
  }
}

/// Marks the check as skipped if some actions need no credentials, because it cannot test those. `anonymous` has the
/// decisions for `anonymousQuestions`.
void skipIfOpen(Check& check, const std::vector<Decision>& anonymous) {
  constexpr std::array kActions{"publish", "subscribe", "admin"};
  std::string open;
  std::string checked;
  for (std::size_t i = 0; i < kActions.size(); ++i) {
    auto& names = anonymous[i].verdict == Verdict::Allow ? open : checked;
    names.append(names.empty() ? "" : " and ").append(kActions[i]);
  }
  if (checked.empty()) return check.skip("nothing crashed, but the plugin allows every action without credentials");
  if (open.empty()) return;
  check.skip("passed for " + checked + ", but not checked for " + open +
             ", which the plugin allows without credentials");
}

std::vector<Question> typicalQuestions() {
  auto questions = anonymousQuestions();
  const auto well_formed = wellFormedQuestions();
  questions.insert(questions.end(), well_formed.begin(), well_formed.end());
  return questions;
}

/// Unavailable contradicts no decision, because any request to a service can fail.
bool areConsistent(const Decision& a, const Decision& b) {
  if (a.verdict == Verdict::Unavailable || b.verdict == Verdict::Unavailable) return true;
  return a.verdict == b.verdict && a.identity == b.identity;
}

void expectKnown(Check& check, const std::vector<Decision>& decisions) {
  for (const auto& decision : decisions) {
    check.expect(decision.verdict <= Verdict::Unavailable, "a verdict of sse::Decision",
                 std::to_string(static_cast<int>(decision.verdict)), "return one of its values");
    const auto& challenge = decision.challenge;
    const bool clean = challenge.find('\r') == std::string::npos && challenge.find("\n\n") == std::string::npos &&
                       !challenge.starts_with('\n') && !challenge.ends_with('\n');
    check.expect(clean, "challenges of one line each", inQuotes(challenge), "separate challenges with a single \\n");
  }
}

void checkAnswers(Check& check, const Subject& subject) {
  ObservedInstance observed(check, subject);
  if (!observed.run()) return;
  const auto decisions = ask(observed, typicalQuestions());
  expectKnown(check, decisions);
  skipIfUndecided(observed, decisions);
}

void checkSame(Check& check, const Subject& subject) {
  ObservedInstance observed(check, subject);
  if (!observed.run()) return;
  auto questions = anonymousQuestions();
  const auto garbage = garbageQuestions();
  questions.insert(questions.end(), garbage.begin(), garbage.end());
  const auto first = ask(observed, questions);
  const auto second = ask(observed, questions);
  skipIfUndecided(observed, first);
  skipIfUndecided(observed, second);
  for (std::size_t i = 0; i < first.size(); ++i) {
    check.expect(areConsistent(first[i], second[i]), "the same decision for the same request",
                 std::string(nameOf(first[i].verdict)) + ", then " + nameOf(second[i].verdict),
                 "decide from the request alone");
  }
}

void checkGarbage(Check& check, const Subject& subject) {
  ObservedInstance observed(check, subject);
  if (!observed.run()) return;
  const auto questions = garbageQuestions();
  const auto decisions = ask(observed, questions);
  expectKnown(check, decisions);
  const auto anonymous = ask(observed, anonymousQuestions());
  skipIfOpen(check, anonymous);
  skipIfUndecided(observed, decisions);
  for (std::size_t i = 0; i < questions.size(); ++i) {
    // Whoever needs no credentials is let in with bad ones too.
    if (anonymous[static_cast<std::size_t>(questions[i].action)].verdict == Verdict::Allow) continue;
    check.expect(decisions[i].verdict != Verdict::Allow, "invalid credentials never to be allowed",
                 "Allow for " + inQuotes(questions[i].authorization + questions[i].cookie + questions[i].access_token),
                 "return Allow only after verifying the credentials");
  }
}

/// The suite has no good credentials, so it sees the right to end only where everybody may publish.
void checkEnding(Check& check, const Subject& subject) {
  ObservedInstance observed(check, subject);
  if (!observed.run()) return;
  if (!observed.instance().as<Auth>().judgesEnding())
    return check.skip("judgesEnding() is false, so the publish permission is checked instead");
  auto questions = garbageQuestions();
  std::erase_if(questions, [](const Question& question) { return question.action != Action::Publish; });
  questions.push_back({.action = Action::Publish});
  const auto publishing = ask(observed, questions);
  for (auto& question : questions) question.action = Action::End;
  const auto ending = ask(observed, questions);
  expectKnown(check, ending);
  skipIfUndecided(observed, ending);
  const bool everybody = ending.back().verdict == Verdict::Allow;
  for (std::size_t i = 0; i < questions.size(); ++i) {
    if (ending[i].verdict == Verdict::Unavailable) continue;
    const bool allowed = ending[i].verdict == Verdict::Allow;
    check.expect(allowed || publishing[i].verdict != Verdict::Allow,
                 "Allow for ending a run when publishing is allowed", nameOf(ending[i].verdict),
                 "accept the publish permission for Action::End too");
    check.expect(!allowed || everybody, "invalid credentials never to be allowed to end a run",
                 "Allow for " + inQuotes(questions[i].authorization + questions[i].cookie + questions[i].access_token),
                 "return Allow only after verifying the credentials");
  }
}

void checkThreads(Check& check, const Subject& subject) {
  ObservedInstance observed(check, subject);
  if (!observed.run()) return;
  // Credentials are used only with a service, because verifying thousands of passwords locally could take minutes.
  (void)ask(observed, typicalQuestions());
  const auto questions = observed.usesNetwork() ? typicalQuestions() : anonymousQuestions();
  const int rounds = observed.usesNetwork() ? kRoundsWithService : kRounds;
  const auto alone = ask(observed, questions);
  skipIfUndecided(observed, alone);
  std::vector<Answers> answers(kThreads);
  std::vector<std::thread> threads;
  threads.reserve(kThreads);
  for (auto& mine : answers) {
    threads.emplace_back([&mine, &observed, &questions, rounds] {
      for (int i = 0; i < rounds; ++i) mine.ask(observed.instance().as<Auth>(), questions);
    });
  }
  while (!threads.empty()) {
    observed.instance().turn();  // answers may need the control thread
    threads.back().join();
    threads.pop_back();
  }
  for (const auto& mine : answers) {
    finish(observed, mine);
    const auto decisions = mine.decisions();
    skipIfUndecided(observed, decisions);
    for (std::size_t i = 0; i < decisions.size(); ++i) {
      const auto& expected = alone[i % alone.size()];
      check.expect(areConsistent(decisions[i], expected),
                   std::string("the single-threaded decision, ") + nameOf(expected.verdict) + ", on all threads",
                   nameOf(decisions[i].verdict), "synchronize the state that check reads and writes");
    }
  }
}

}  // namespace

void checkAuth(Report& report, const Subject& subject) {
  const auto run = [&](const char* name, void (*body)(Check&, const Subject&)) {
    return report.run(name, [&](Check& check) { body(check, subject); });
  };
  if (!run("auth: each request gets exactly one decision, immediately or later", checkAnswers)) return;
  run("auth: the same request gets the same decision", checkSame);
  run("auth: invalid credentials cause no crash and are never allowed", checkGarbage);
  run("auth: publishers may end runs, and invalid credentials may not", checkEnding);
  run("auth: check may be called from many threads at once", checkThreads);
}

}  // namespace sse::conformance
