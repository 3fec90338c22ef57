#include "auth/jwt/judge.h"

#include <doctest/doctest.h>
#include <functional>

#include "plugins/auth/jwt/cases.h"

// Each table holds tokens that are refused for one flaw, and their neighbours without it, which are accepted.

using namespace sse;
using jwt::Algorithm;
using test::base64Url;
using test::Case;
using test::kAccepted;
using test::kAlgorithms;
using test::kClaims;
using test::kNoKey;
using test::kWrongSignature;
using test::Signer;

namespace {

const std::string kPayload = base64Url(kClaims.dump());

/// One signer for each of `kAlgorithms`. Algorithms for RSA share a key, and so do those with a secret.
const std::vector<Signer>& signers() {
  static const std::vector<Signer> all = [] {
    const Signer rsa(Algorithm::RS256);
    std::vector<Signer> made;
    for (const auto algorithm : kAlgorithms) {
      const auto family = familyOf(algorithm);
      const bool is_rsa = family == jwt::Family::RsaPkcs1 || family == jwt::Family::RsaPss;
      made.push_back(is_rsa ? rsa.as(algorithm) : Signer(algorithm));
    }
    return made;
  }();
  return all;
}

const Signer& signerOf(Algorithm algorithm) { return signers()[static_cast<std::size_t>(algorithm)]; }

/// The key with its algorithm.
nlohmann::json jwkFor(const Signer& signer) {
  auto jwk = signer.jwk();
  jwk["alg"] = nameOf(signer.algorithm());
  return jwk;
}

/// What is signed of a token whose header is `header`, as it stands.
std::string signedText(std::string_view header) { return base64Url(header) + "." + kPayload; }

std::string nameOfPair(const Signer& key, const char* link, const Signer& other) {
  return std::string(nameOf(key.algorithm())) + link + std::string(nameOf(other.algorithm()));
}

/// A way to spoil bytes or text.
struct Change {
  const char* name;
  std::function<std::string(std::string)> apply;
};

}  // namespace

TEST_CASE("a key accepts only tokens of its own algorithm") {
  std::vector<Case> cases;
  for (const Signer& key : signers()) {
    for (const Signer& signer : signers()) {
      const bool same = key.algorithm() == signer.algorithm();
      cases.push_back(
          {nameOfPair(key, " key, token of ", signer), jwkFor(key), signer.token(kClaims), same ? kAccepted : kNoKey});
    }
  }
  test::check(cases);
}

TEST_CASE("a token that names the key's algorithm and is signed by another one is rejected") {
  std::vector<Case> cases;
  for (const Signer& key : signers()) {
    const nlohmann::json header = {{"alg", nameOf(key.algorithm())}};
    for (const Signer& other : signers()) {
      // By the same key where it can sign so, else by the other algorithm's own.
      const bool same_kind = key.jwk()["kty"] == other.jwk()["kty"];
      const Signer signer = same_kind ? key.as(other.algorithm()) : other;
      const bool same = key.algorithm() == other.algorithm();
      cases.push_back({nameOfPair(key, " named, signed by ", other), jwkFor(key), signer.token(kClaims, header),
                       same ? kAccepted : kWrongSignature});
    }
  }
  test::check(cases);
}

TEST_CASE("a public key cannot be used as an HMAC secret") {
  std::vector<Case> cases;
  for (const auto algorithm : {Algorithm::RS256, Algorithm::PS256, Algorithm::ES256, Algorithm::EdDSA}) {
    const Signer& owner = signerOf(algorithm);
    const std::string name(nameOf(algorithm));
    const std::string pem = owner.pem();
    for (const auto& [form, text] :
         {std::pair("PEM", pem), std::pair("PEM without its last newline", pem.substr(0, pem.size() - 1)),
          std::pair("JWK", owner.jwk().dump())}) {
      const Signer forger(Algorithm::HS256, text);
      cases.push_back({name + ", HS256 by its " + form, owner.jwk(), forger.token(kClaims), kNoKey});
      cases.push_back({name + " named, HMAC by its " + form, jwkFor(owner), forger.token(kClaims, {{"alg", name}}),
                       kWrongSignature});
    }
    cases.push_back({name + " by the key itself", jwkFor(owner), owner.token(kClaims), kAccepted});
  }
  test::check(cases);
}

TEST_CASE("a signature must have the exact length of its algorithm") {
  const Change changes[] = {
      {"its last byte missing", [](std::string bytes) { return bytes.substr(0, bytes.size() - 1); }},
      {"its first byte missing", [](std::string bytes) { return bytes.substr(1); }},
      {"its second half missing", [](std::string bytes) { return bytes.substr(0, bytes.size() / 2); }},
      {"one byte", [](std::string bytes) { return bytes.substr(0, 1); }},
      {"a zero behind it", [](std::string bytes) { return bytes + '\0'; }},
      {"a zero in front", [](std::string bytes) { return '\0' + bytes; }},
      {"the signature twice", [](std::string bytes) { return bytes + bytes; }},
      {"zeros", [](std::string bytes) { return std::string(bytes.size(), '\0'); }},
      {"ones", [](std::string bytes) { return std::string(bytes.size(), '\xff'); }},
      {"1 KiB", [](std::string bytes) { return bytes + std::string(1024 - bytes.size(), 'x'); }},
  };
  std::vector<Case> cases;
  for (const Signer& signer : signers()) {
    const std::string name(nameOf(signer.algorithm()));
    const std::string text = signedText(R"({"alg":")" + name + R"("})");
    const std::string signature = signer.signature(text);
    cases.push_back({name + ", the signature", jwkFor(signer), text + "." + base64Url(signature), kAccepted});
    cases.push_back({name + ", nothing", jwkFor(signer), text + ".", "token signature"});
    for (const auto& [change, apply] : changes) {
      cases.push_back(
          {name + ", " + change, jwkFor(signer), text + "." + base64Url(apply(signature)), kWrongSignature});
    }
  }
  test::check(cases);
}

TEST_CASE("an RSA signature is invalid without its leading zero") {
  std::vector<Case> cases;
  for (const auto algorithm : {Algorithm::RS256, Algorithm::PS384}) {
    const Signer& signer = signerOf(algorithm);
    std::string text;
    std::string signature = "x";
    // One of 256 begins so.
    for (int i = 0; signature.front() != '\0'; ++i) {
      text = signedText(R"({"alg":")" + std::string(nameOf(algorithm)) + R"(","n":)" + std::to_string(i) + "}");
      signature = signer.signature(text);
    }
    const std::string name(nameOf(algorithm));
    cases.push_back({name + ", whole", jwkFor(signer), text + "." + base64Url(signature), kAccepted});
    cases.push_back(
        {name + ", without the zero", jwkFor(signer), text + "." + base64Url(signature.substr(1)), kWrongSignature});
  }
  test::check(cases);
}

TEST_CASE("an ECDSA signature is r and s side by side, each as long as the curve's numbers") {
  const Change changes[] = {
      {"s before r", [](std::string pair) { return pair.substr(pair.size() / 2) + pair.substr(0, pair.size() / 2); }},
      {"a zero in front of each", [](std::string pair) { return '\0' + pair.insert(pair.size() / 2, 1, '\0'); }},
      {"r alone, and zeros",
       [](std::string pair) { return pair.replace(pair.size() / 2, pair.size() / 2, pair.size() / 2, '\0'); }},
  };
  std::vector<Case> cases;
  for (const auto algorithm : {Algorithm::ES256, Algorithm::ES384, Algorithm::ES512}) {
    const Signer& signer = signerOf(algorithm);
    const std::string name(nameOf(algorithm));
    const std::string text = signedText(R"({"alg":")" + name + R"("})");
    const auto with = [&](const std::string& bytes) { return text + "." + base64Url(bytes); };
    cases.push_back({name + ", ASN.1", jwkFor(signer), with(signer.signatureOfOpenssl(text)), kWrongSignature});
    for (const auto& [change, apply] : changes) {
      cases.push_back({name + ", " + change, jwkFor(signer), with(apply(signer.signature(text))), kWrongSignature});
    }
    // One of 256 begins with a zero, of P-521 every second one.
    std::string short_r = signer.signature(text);
    while (short_r[0] != '\0') short_r = signer.signature(text);
    cases.push_back({name + ", r with a zero in front", jwkFor(signer), with(short_r), kAccepted});
    cases.push_back({name + ", r without its zero", jwkFor(signer), with(short_r.substr(1)), kWrongSignature});
  }
  test::check(cases);
}

TEST_CASE("the salt of a PSS signature is as long as its hash") {
  const Signer& signer = signerOf(Algorithm::PS256);
  std::vector<Case> cases;
  for (const auto& [length, expected] :
       {std::pair(32, kAccepted), std::pair(0, kWrongSignature), std::pair(31, kWrongSignature),
        std::pair(33, kWrongSignature), std::pair(222, kWrongSignature)}) {
    cases.push_back(
        {"a salt of " + std::to_string(length), jwkFor(signer), signer.salted(length).token(kClaims), expected});
  }
  test::check(cases);
}

TEST_CASE("a token must have three parts, separated by dots") {
  const Signer& signer = signerOf(Algorithm::HS256);
  const std::string token = signer.token(kClaims);
  const std::string header = token.substr(0, token.find('.'));
  const std::string payload = token.substr(header.size() + 1, token.rfind('.') - header.size() - 1);
  const std::string signature = token.substr(token.rfind('.') + 1);
  const auto jwk = jwkFor(signer);
  test::check({
      {"a token", jwk, token, kAccepted},
      {"nothing", jwk, "", "token: expected three parts"},
      {"one dot", jwk, ".", "token: expected three parts"},
      {"two dots", jwk, "..", "token header: expected a JSON object"},
      {"no signature", jwk, header + "." + payload, "token: expected three parts"},
      {"no payload", jwk, header + "." + signature, "token: expected three parts"},
      {"an empty header", jwk, "." + payload + "." + signature, "token header: expected a JSON object"},
      {"an empty payload", jwk, signer.sign(header + "."), "token payload: expected a JSON object"},
      {"an empty part behind", jwk, token + ".", "token: expected three parts"},
      {"an empty part in front", jwk, "." + token, "token: expected three parts"},
      {"five parts, as an encrypted token has", jwk, token + ".AAAA.AAAA", "token: expected three parts"},
      {"parts in plain text", jwk, R"({"alg":"HS256"}.{"sub":"me"}.x)", "token header: expected base64url"},
      {"the JSON form", jwk, R"({"payload":")" + payload + R"(","signature":")" + signature + R"("})",
       "token: expected three parts"},
  });
}

TEST_CASE("each part must be canonical base64url") {
  const Change changes[] = {
      {"padding", [](std::string part) { return part + std::string(4 - part.size() % 4, '='); }},
      {"the other alphabet",
       [](std::string part) {
         for (char& c : part) c = c == '-' ? '+' : c == '_' ? '/' : c;
         return part;
       }},
      {"bits behind the last byte",
       [](std::string part) {
         ++part.back();
         return part;
       }},
      {"a letter more than any text has",
       [](std::string part) { return part + std::string(5 - part.size() % 4, 'A'); }},
      {"a space within", [](std::string part) { return part.insert(4, " "); }},
      {"a newline behind", [](std::string part) { return part + "\n"; }},
      {"a zero byte behind", [](std::string part) { return part + '\0'; }},
      {"a byte of no alphabet", [](std::string part) { return part.replace(4, 1, "\xc3"); }},
      {"a percent sign", [](std::string part) { return part.replace(4, 1, "%41"); }},
  };
  const Signer& signer = signerOf(Algorithm::HS256);
  const std::string header = base64Url(R"({"alg":"HS256","x":"???>>>"})");
  const std::string payload = base64Url(R"({"sub":"???>>>","x":13})");
  const std::string token = signer.sign(header + "." + payload);
  const std::string signature = token.substr(token.rfind('.') + 1);
  const auto jwk = jwkFor(signer);
  std::vector<Case> cases = {{"as it should be", jwk, token, kAccepted}};
  for (const auto& [name, apply] : changes) {
    for (const auto& part : {header, payload, signature}) REQUIRE_MESSAGE(apply(part) != part, name, ": ", part);
    const std::string how = std::string(": ") + name;
    // What is signed is the text as it stands, so these have no other flaw.
    cases.push_back(
        {"header" + how, jwk, signer.sign(apply(header) + "." + payload), "token header: expected base64url"});
    cases.push_back(
        {"payload" + how, jwk, signer.sign(header + "." + apply(payload)), "token payload: expected base64url"});
    cases.push_back({"signature" + how, jwk, header + "." + payload + "." + apply(signature),
                     "token signature: expected base64url"});
  }
  test::check(cases);
}
