#include "base/digest.h"

#include <memory>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/check.h"

namespace sse::base {

std::array<char, 32> sha256(std::string_view text) {
  // OpenSSL's one-shot functions look the algorithm up each time, which costs more than hashing a short text.
  thread_local const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(::EVP_MD_CTX_new(), ::EVP_MD_CTX_free);
  SSE_CHECK(context != nullptr);
  const auto* algorithm = ::EVP_MD_CTX_get0_md(context.get()) == nullptr ? ::EVP_sha256() : nullptr;
  std::array<char, 32> digest{};
  SSE_CHECK(::EVP_DigestInit_ex2(context.get(), algorithm, nullptr) == 1);
  SSE_CHECK(::EVP_DigestUpdate(context.get(), text.data(), text.size()) == 1);
  SSE_CHECK(::EVP_DigestFinal_ex(context.get(), reinterpret_cast<unsigned char*>(digest.data()), nullptr) == 1);
  return digest;
}

std::string hmac(Sha sha, std::string_view key, std::string_view text) {
  const auto* hash = sha == Sha::Sha256 ? ::EVP_sha256() : sha == Sha::Sha384 ? ::EVP_sha384() : ::EVP_sha512();
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  const auto* bytes = reinterpret_cast<const unsigned char*>(text.data());
  SSE_CHECK(::HMAC(hash, key.data(), static_cast<int>(key.size()), bytes, text.size(),
                   reinterpret_cast<unsigned char*>(digest.data()), &size) != nullptr);
  digest.resize(size);
  return digest;
}

}  // namespace sse::base
