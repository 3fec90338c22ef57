#include "sse/conformance/auth.h"

#include <array>
#include <thread>
#include <vector>

#include "sse/conformance/answers.h"
#include "sse/conformance/instance.h"

namespace sse::conformance {
namespace {

using namespace std::chrono_literals;
using Verdict = Decision::Verdict;

constexpr std::size_t kThreads = 8;
constexpr int kRounds = 200;
constexpr auto kSoon = 5s;

const char* nameOf(Verdict verdict) {
  constexpr std::array kNames{"Allow", "Deny", "Unauthorized", "Abstain", "Later", "Unavailable"};
  const auto at = static_cast<std::size_t>(verdict);
  return at < kNames.size() ? kNames[at] : "no verdict";
}

/// Waits until everything said Later is answered, then a little longer for what may come twice.
void finish(Instance& instance, const Answers& answers) {
  auto& check = instance.check();
  const bool all = instance.runUntil([&] { return answers.open() == 0; }, kSoon);
  check.expect(all, "each Later to be answered within " + std::to_string(kSoon.count()) + " s",
               std::to_string(answers.open()) + " without an answer", "call answer on every code path");
  instance.pass(1min, 1s);
  for (const auto& fault : answers.faults()) check.fail(fault);
}

/// Asks on the calling thread and waits for all answers.
std::vector<Decision> ask(Instance& instance, const std::vector<Question>& questions) {
  Answers answers;
  answers.ask(instance.as<Auth>(), questions);
  finish(instance, answers);
  return answers.decisions();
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
  Instance instance(check, subject);
  if (!instance.run()) return;
  expectKnown(check, ask(instance, anonymousQuestions()));
}

void checkSame(Check& check, const Subject& subject) {
  Instance instance(check, subject);
  if (!instance.run()) return;
  auto questions = anonymousQuestions();
  const auto garbage = garbageQuestions();
  questions.insert(questions.end(), garbage.begin(), garbage.end());
  const auto first = ask(instance, questions);
  const auto second = ask(instance, questions);
  for (std::size_t i = 0; i < first.size(); ++i) {
    const bool same = first[i].verdict == second[i].verdict && first[i].identity == second[i].identity;
    check.expect(same, "the same decision for the same request",
                 std::string(nameOf(first[i].verdict)) + ", then " + nameOf(second[i].verdict),
                 "decide from the request alone");
  }
}

void checkGarbage(Check& check, const Subject& subject) {
  Instance instance(check, subject);
  if (!instance.run()) return;
  const auto questions = garbageQuestions();
  const auto decisions = ask(instance, questions);
  expectKnown(check, decisions);
  const auto anonymous = ask(instance, anonymousQuestions());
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
  Instance instance(check, subject);
  if (!instance.run()) return;
  if (!instance.as<Auth>().judgesEnding())
    return check.skip("judgesEnding() is false, so the publish permission is checked instead");
  auto questions = garbageQuestions();
  std::erase_if(questions, [](const Question& question) { return question.action != Action::Publish; });
  questions.push_back({.action = Action::Publish});
  const auto publishing = ask(instance, questions);
  for (auto& question : questions) question.action = Action::End;
  const auto ending = ask(instance, questions);
  expectKnown(check, ending);
  const bool everybody = ending.back().verdict == Verdict::Allow;
  for (std::size_t i = 0; i < questions.size(); ++i) {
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
  Instance instance(check, subject);
  if (!instance.run()) return;
  const auto alone = ask(instance, anonymousQuestions());
  std::vector<Answers> answers(kThreads);
  std::vector<std::thread> threads;
  threads.reserve(kThreads);
  for (auto& mine : answers) {
    threads.emplace_back([&mine, &instance] {
      for (int i = 0; i < kRounds; ++i) mine.ask(instance.as<Auth>(), anonymousQuestions());
    });
  }
  while (!threads.empty()) {
    instance.turn();  // answers may need the control thread
    threads.back().join();
    threads.pop_back();
  }
  for (const auto& mine : answers) {
    finish(instance, mine);
    const auto decisions = mine.decisions();
    for (std::size_t i = 0; i < decisions.size(); ++i) {
      const auto& expected = alone[i % alone.size()];
      check.expect(decisions[i].verdict == expected.verdict && decisions[i].identity == expected.identity,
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
