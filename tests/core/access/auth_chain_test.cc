#include "access/auth_chain.h"

#include <doctest/doctest.h>

#include "sse/rights.h"

using namespace sse;
using namespace sse::access;

namespace {

using Verdict = Decision::Verdict;

/// Says what it was made with, and remembers that it was asked.
class Voter final : public Auth {
 public:
  explicit Voter(Verdict verdict, std::string identity = "", std::string challenge = "", std::string reason = "") {
    decision_.reason = std::move(reason);
    decision_.verdict = verdict;
    decision_.challenge = std::move(challenge);
    decision_.identity = std::move(identity);
    decision_.anonymous = decision_.identity == "nobody";
  }
  Result<void> configure(Host&, std::string_view) override { return {}; }
  Result<void> start() override { return {}; }
  void stop() override {}
  [[nodiscard]] bool judgesEnding() const override { return judges_ending; }
  Decision check(const AuthRequest& request, std::function<void(Decision)> answer) override {
    ++asked;
    action = request.action;
    if (decision_.verdict == Verdict::Later) answer(Voter(Verdict::Allow, "late").decision_);
    if (throws) throw 42;
    return decision_;
  }
  int asked = 0;
  std::optional<Action> action;
  bool throws = false;
  bool judges_ending = false;

 private:
  Decision decision_;
};

/// What `open` is with lists: everybody may read `news` and `sport`.
class Newsstand final : public Auth {
 public:
  Result<void> configure(Host&, std::string_view) override { return {}; }
  Result<void> start() override { return {}; }
  void stop() override {}
  Decision check(const AuthRequest& request, std::function<void(Decision)>) override {
    const Rights rights{{}, {"news", "sport"}, {}};
    Decision decision;
    if (!rights.allows(request.action, request.channels, {})) return decision;
    decision.verdict = Verdict::Allow;
    decision.anonymous = true;
    return decision;
  }
};

/// Knows the token `alice`, which may read `room` alone, and refuses the token `bad`.
class Porter final : public Auth {
 public:
  Result<void> configure(Host&, std::string_view) override { return {}; }
  Result<void> start() override { return {}; }
  void stop() override {}
  Decision check(const AuthRequest& request, std::function<void(Decision)> answer) override {
    const auto decision = decisionOn(request);
    if (!later) return decision;
    answer(decision);
    Decision waits;
    waits.verdict = Verdict::Later;
    return waits;
  }
  bool later = false;

 private:
  static Decision decisionOn(const AuthRequest& request) {
    Decision decision;
    if (request.token == "bad") decision.verdict = Verdict::Unauthorized;
    if (request.token != "alice") return decision;
    const Rights rights{{}, {"room"}, {}};
    decision.verdict = rights.allows(request.action, request.channels, {}) ? Verdict::Allow : Verdict::Deny;
    decision.identity = "alice";
    return decision;
  }
};

/// The answer to a question about `channels`, whenever it comes.
Decision askFor(const AuthChain& chain, std::string_view token, std::vector<std::string_view> channels,
                Action action = Action::Subscribe, std::string_view client = {}) {
  AuthRequest request;
  request.action = action;
  request.token = token;
  request.channels = channels;
  request.client = client;
  Decision late;
  auto decision = chain.check(request, [&late](Decision answer) { late = std::move(answer); });
  return decision.verdict == Verdict::Later ? AuthChain::settled(late) : decision;
}

Decision ask(const std::vector<Auth*>& plugins, const std::function<void(Decision)>& answer = {}) {
  return AuthChain(plugins).check({}, answer);
}

}  // namespace

TEST_CASE("the first plugin that recognises the credentials decides") {
  Voter abstains(Verdict::Abstain);
  Voter allows(Verdict::Allow, "alice");
  Voter denies(Verdict::Deny);
  CHECK(ask({&abstains, &allows, &denies}).identity == "alice");
  CHECK(denies.asked == 0);
  CHECK(ask({&denies, &allows}).verdict == Verdict::Deny);
}

TEST_CASE("credentials that nobody knows are unauthorized, with a challenge") {
  Voter abstains(Verdict::Abstain);
  for (const auto& decision : {ask({&abstains}), ask({})}) {
    CHECK(decision.verdict == Verdict::Unauthorized);
    CHECK(decision.challenge == kNoToken);
    CHECK_FALSE(decision.reason.empty());
  }
  AuthRequest token;
  token.token = "x";
  CHECK(AuthChain({&abstains}).check(token, {}).challenge == kInvalidToken);
}

TEST_CASE("who is let in by no plugin is told the challenges of all of them, each once") {
  const std::string basic = "Basic realm=\"a\"";
  Voter password(Verdict::Abstain, "", basic);
  Voter both(Verdict::Abstain, "", "Negotiate\n" + basic);
  Voter tokens(Verdict::Abstain);
  Voter open(Verdict::Allow, "nobody");
  CHECK(ask({&password}).challenge == basic);
  CHECK(ask({&password, &tokens, &password, &tokens}).challenge == basic + "\n" + kNoToken);
  CHECK(ask({&password, &both}).challenge == basic + "\nNegotiate");
  CHECK(ask({&password, &open}).verdict == Verdict::Allow);

  AuthRequest bad;
  bad.token = "x";
  CHECK(AuthChain({&password, &tokens, &open}).check(bad, {}).challenge == basic + "\n" + kInvalidToken);
  AuthRequest listens;
  listens.client = "alice";
  CHECK(AuthChain({&password, &open}).check(listens, {}).challenge == basic);
}

TEST_CASE("a plugin that takes other credentials than tokens says so itself") {
  Voter cookie(Verdict::Abstain, "", "", "expected the cookie \"session\"");
  Voter tokens(Verdict::Abstain);
  CHECK(ask({&cookie}).reason == "no credentials; expected the cookie \"session\"");
  CHECK(ask({&cookie}).challenge == kNoToken);
  CHECK(ask({&cookie, &tokens}).reason ==
        "no credentials: expected Authorization: Bearer TOKEN; expected the cookie \"session\"");
  AuthRequest token;
  token.token = "x";
  CHECK(AuthChain({&cookie}).check(token, {}).reason ==
        "the credentials are not recognized by any auth plugin of this node; expected the cookie \"session\"");
}

TEST_CASE("a plugin that throws denies, and nobody is asked after it") {
  Voter throws(Verdict::Allow);
  throws.throws = true;
  Voter allows(Verdict::Allow);
  CHECK(ask({&throws, &allows}).verdict == Verdict::Deny);
  CHECK(allows.asked == 0);
}

TEST_CASE("credentials that nobody knows are not let in as anonymous") {
  Voter abstains(Verdict::Abstain);
  Voter open(Verdict::Allow, "nobody");
  Voter jwt(Verdict::Allow);
  AuthRequest token;
  token.token = "x";
  AuthRequest basic;
  basic.authorization = "Basic YTpi";
  AuthRequest blank;
  blank.blank = true;
  const AuthChain chain({&abstains, &open});
  CHECK(chain.check(blank, {}).verdict == Verdict::Unauthorized);
  CHECK(AuthChain({&open}).check(blank, {}).verdict == Verdict::Allow);
  CHECK(chain.check({}, {}).verdict == Verdict::Allow);
  CHECK(chain.check(token, {}).verdict == Verdict::Unauthorized);
  CHECK(chain.check(basic, {}).verdict == Verdict::Unauthorized);
  CHECK(AuthChain({&open}).check(token, {}).verdict == Verdict::Allow);
  CHECK(AuthChain({&abstains, &jwt}).check(token, {}).verdict == Verdict::Allow);
}

TEST_CASE("an Authorization that no plugin takes is passed over, and one that a plugin takes is not") {
  Voter abstains(Verdict::Abstain);
  Voter open(Verdict::Allow, "nobody");
  Voter denies(Verdict::Deny);
  AuthRequest basic;
  basic.authorization = "Basic YTpi";
  const AuthRequest others;
  AuthRequest bad;
  bad.token = "x";
  const AuthChain strangers({&abstains, &open});
  CHECK(strangers.check(basic, {}, &others).verdict == Verdict::Allow);
  CHECK(abstains.asked == 2);
  const auto refused = strangers.check(basic, {}, &bad);
  CHECK(refused.verdict == Verdict::Unauthorized);
  CHECK(refused.challenge == kInvalidToken);
  CHECK(AuthChain({&abstains}).check(basic, {}, &others).challenge == kNoToken);
  CHECK(AuthChain({&abstains, &denies}).check(basic, {}, &others).verdict == Verdict::Deny);
  CHECK(denies.asked == 1);
}

TEST_CASE("where there are identities, nobody anonymous listens as one of them") {
  Voter abstains(Verdict::Abstain);
  Voter open(Verdict::Allow, "nobody");
  Voter jwt(Verdict::Allow);
  AuthRequest listens;
  listens.client = "alice";
  AuthRequest publishes = listens;
  publishes.action = Action::Publish;
  const auto refused = AuthChain({&abstains, &open}).check(listens, {});
  CHECK(refused.verdict == Verdict::Unauthorized);
  CHECK(refused.challenge == kNoToken);
  CHECK(refused.reason.find("client: ") == 0);
  CHECK(AuthChain({&abstains, &open}).check(publishes, {}).verdict == Verdict::Allow);
  CHECK(AuthChain({&open, &abstains}).check(listens, {}).verdict == Verdict::Allow);
  CHECK(AuthChain({&abstains, &jwt}).check(listens, {}).verdict == Verdict::Allow);
}

TEST_CASE("who abstains later has refused, as nobody is asked after it") {
  Decision late;
  late.verdict = Verdict::Abstain;
  CHECK(AuthChain::settled(late).verdict == Verdict::Unauthorized);
  CHECK(AuthChain::settled(late).challenge == kNoToken);
  late.challenge = "Basic realm=\"a\"";
  CHECK(AuthChain::settled(late).challenge == late.challenge);
  late.verdict = Verdict::Later;
  CHECK(AuthChain::settled(late).verdict == Verdict::Unauthorized);
  late.verdict = Verdict::Deny;
  CHECK(AuthChain::settled(late).verdict == Verdict::Deny);
}

TEST_CASE("a plugin that cannot tell now is not passed over, at once or later") {
  Voter unavailable(Verdict::Unavailable);
  Voter open(Verdict::Allow, "nobody");
  CHECK(ask({&unavailable, &open}).verdict == Verdict::Unavailable);
  CHECK(open.asked == 0);
  Decision late;
  late.verdict = Verdict::Unavailable;
  CHECK(AuthChain::settled(late).verdict == Verdict::Unavailable);
}

TEST_CASE("a plugin that answers later is handed the way back") {
  Voter later(Verdict::Later);
  Decision got;
  CHECK(ask({&later}, [&](Decision decision) { got = std::move(decision); }).verdict == Verdict::Later);
  CHECK(got.identity == "late");
}

TEST_CASE("what everybody may do is allowed wherever the plugin that says so stands, and nothing else is") {
  Newsstand open;
  Porter porter;
  for (const bool later : {false, true}) {
    porter.later = later;
    for (const auto& chain : {AuthChain({&open, &porter}, &open), AuthChain({&porter, &open}, &open)}) {
      CHECK(askFor(chain, "", {"news", "sport"}).verdict == Verdict::Allow);
      for (const auto& refused :
           {askFor(chain, "", {"news", "room"}), askFor(chain, "", {}), askFor(chain, "", {"news"}, Action::Publish),
            askFor(chain, "bad", {"news"}), askFor(chain, "unknown", {"news"})}) {
        CHECK(refused.verdict == Verdict::Unauthorized);
      }
      CHECK(askFor(chain, "alice", {"news"}, Action::Publish).verdict == Verdict::Deny);
    }
  }
}

TEST_CASE("a plugin is asked about ending only if it judges that, and else about publishing") {
  Voter everybody(Verdict::Abstain);
  Voter older(Verdict::Abstain);
  Voter newer(Verdict::Allow, "alice");
  newer.judges_ending = true;
  const AuthChain chain({&older, &newer, &everybody}, &everybody);
  CHECK(askFor(chain, "alice", {"run"}, Action::End).identity == "alice");
  CHECK(everybody.action == Action::Publish);
  CHECK(older.action == Action::Publish);
  CHECK(newer.action == Action::End);
}

TEST_CASE("credentials add to what everybody may do") {
  Newsstand open;
  Porter porter;
  for (const bool later : {false, true}) {
    porter.later = later;
    const AuthChain chain({&porter, &open}, &open);
    CHECK(askFor(chain, "alice", {"news"}).verdict == Verdict::Allow);
    const auto both = askFor(chain, "alice", {"news", "room"});
    CHECK(both.verdict == Verdict::Allow);
    CHECK(both.identity == "alice");
    CHECK(askFor(chain, "alice", {"news", "other"}).verdict == Verdict::Deny);
  }
}

TEST_CASE("a client id is no stranger's, whatever everybody may read") {
  Newsstand open;
  Porter porter;
  const AuthChain chain({&open, &porter}, &open);
  const auto refused = askFor(chain, "", {"news"}, Action::Subscribe, "alice");
  CHECK(refused.verdict == Verdict::Unauthorized);
  CHECK(refused.reason.starts_with("client: "));
  CHECK(askFor(chain, "alice", {"news"}, Action::Subscribe, "alice").verdict == Verdict::Deny);
  CHECK(askFor(chain, "alice", {"room"}, Action::Subscribe, "alice").verdict == Verdict::Allow);
  CHECK(askFor(AuthChain({&open}, &open), "", {"news"}, Action::Subscribe, "alice").verdict == Verdict::Allow);
}
