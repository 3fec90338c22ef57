#include "base/digest.h"

#include <doctest/doctest.h>

namespace sse::base {
namespace {

std::string hex(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    text += {kDigits[byte >> 4U], kDigits[byte & 15U]};
  }
  return text;
}

}  // namespace

TEST_CASE("HMACs match the test vectors of RFC 4231") {
  const auto made = [](Sha sha) { return hex(hmac(sha, "Jefe", "what do ya want for nothing?")); };
  CHECK(made(Sha::Sha256) == "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
  CHECK(made(Sha::Sha384).starts_with("af45d2e376484031617f78d2b58a6b1b9c7ef464f5a01b47"));
  CHECK(made(Sha::Sha384).size() == 96);
  CHECK(made(Sha::Sha512).starts_with("164b7a7bfcf819e2e395fbe73b56e0a387bd64222e831fd6"));
  CHECK(made(Sha::Sha512).size() == 128);
}

}  // namespace sse::base
