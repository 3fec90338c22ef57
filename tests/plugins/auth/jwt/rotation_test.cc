#include "plugins/auth/jwt/temporary_file.h"
#include "plugins/auth/jwt/world.h"

using namespace sse;
using namespace sse::test;

namespace {

constexpr const char* kPreviousUses = "sse_jwt_previous_secret_total";

/// A secret with a comma and a line break, which must not be taken for a list.
Signer signerWithSecret(char filler) { return Signer(jwt::Algorithm::HS256, "a,b\n" + std::string(40, filler)); }

std::string tokenForEverything(const Signer& signer) {
  return signer.token({{"iss", "backend"}, {"sse", {{"publish", {"*"}}, {"subscribe", {"*"}}, {"admin", {"*"}}}}});
}

}  // namespace

TEST_CASE("the previous secret is accepted and counted until a reload removes it") {
  World world;
  const auto before = signerWithSecret('o');
  const auto after = signerWithSecret('n');
  world.start({{"jwt.secret", after.secret()}, {"jwt.previous_secret", before.secret()}});
  CHECK(world.verdict(tokenForEverything(after)) == Verdict::Allow);
  CHECK(world.verdict(tokenForEverything(signerWithSecret('x'))) == Verdict::Unauthorized);
  CHECK(world.count(kPreviousUses) == 0);
  CHECK(world.verdict(tokenForEverything(before)) == Verdict::Allow);
  CHECK(world.verdict(tokenForEverything(before), Action::Admin) == Verdict::Allow);  // from the cache
  CHECK(world.count(kPreviousUses) == 2);

  const auto finished = World::settings({{"jwt.secret", after.secret()}, {"jwt.previous_secret", after.secret()}});
  REQUIRE(world.plugin.reload(finished.dump()).ok());
  CHECK(world.verdict(tokenForEverything(before)) == Verdict::Unauthorized);
  CHECK(world.verdict(tokenForEverything(after)) == Verdict::Allow);
  CHECK(world.count(kPreviousUses) == 2);
}

TEST_CASE("previous publisher and subscriber secrets keep their purposes") {
  World world;
  const auto publisher = signerWithSecret('p');
  const auto subscriber = signerWithSecret('s');
  world.start({{"jwt.publisher_secret", signerWithSecret('1').secret()},
               {"jwt.subscriber_secret", signerWithSecret('2').secret()},
               {"jwt.previous_publisher_secret", publisher.secret()},
               {"jwt.previous_subscriber_secret", subscriber.secret()}});
  CHECK(world.verdict(tokenForEverything(publisher), Action::Publish) == Verdict::Allow);
  CHECK(world.verdict(tokenForEverything(publisher), Action::Subscribe) == Verdict::Unauthorized);
  CHECK(world.verdict(tokenForEverything(subscriber), Action::Subscribe) == Verdict::Allow);
  CHECK(world.verdict(tokenForEverything(subscriber), Action::Publish) == Verdict::Unauthorized);
  CHECK(world.verdict(tokenForEverything(publisher), Action::Admin) == Verdict::Unauthorized);
  CHECK(world.count(kPreviousUses) == 2);
}

TEST_CASE("a secret that served both purposes stays valid for both while only one of them is rotated") {
  World world;
  const auto shared = signerWithSecret('o');
  world.start({{"jwt.publisher_secret", signerWithSecret('n').secret()},
               {"jwt.previous_publisher_secret", shared.secret()},
               {"jwt.subscriber_secret", shared.secret()}});
  CHECK(world.verdict(tokenForEverything(shared), Action::Subscribe) == Verdict::Allow);
  CHECK(world.count(kPreviousUses) == 0);
  CHECK(world.verdict(tokenForEverything(shared), Action::Publish) == Verdict::Allow);
  CHECK(world.count(kPreviousUses) == 1);
}

TEST_CASE("a subscriber secret stays valid only for subscribing if jwt.secret has the same value") {
  World world;
  const auto subscriber = signerWithSecret('s');
  world.start({{"jwt.secret", subscriber.secret()},
               {"jwt.subscriber_secret", subscriber.secret()},
               {"jwt.publisher_secret", signerWithSecret('p').secret()}});
  CHECK(world.verdict(tokenForEverything(subscriber), Action::Subscribe) == Verdict::Allow);
  CHECK(world.verdict(tokenForEverything(subscriber), Action::Publish) == Verdict::Unauthorized);
  CHECK(world.verdict(tokenForEverything(subscriber), Action::Admin) == Verdict::Unauthorized);
}

TEST_CASE("an issuer in jwt.issuers has its own previous secret") {
  World world;
  const auto before = signerWithSecret('o');
  const auto after = signerWithSecret('n');
  const Json issuer{{"issuer", "backend"}, {"secret", after.secret()}, {"previous_secret", before.secret()}};
  const TemporaryFile file("issuers.json", Json{{"issuers", Json::array({issuer})}}.dump());
  world.start({{"jwt.issuers", file.path()}});
  CHECK(world.verdict(tokenForEverything(after)) == Verdict::Allow);
  CHECK(world.verdict(tokenForEverything(before)) == Verdict::Allow);
  CHECK(world.verdict(before.token({{"iss", "other"}, {"sse", rights()}})) == Verdict::Unauthorized);
  CHECK(world.count(kPreviousUses) == 1);
}

TEST_CASE("a previous secret that is too short is reported under its own name") {
  World world;
  const auto settings = World::settings({{"jwt.secret", signerWithSecret('n').secret()}, {"jwt.previous_secret", "x"}});
  const auto configured = world.plugin.configure(world.host, settings.dump());
  REQUIRE(!configured.ok());
  CHECK(configured.error().text.starts_with("jwt.previous_secret: "));
}
