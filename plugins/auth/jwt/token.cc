#include "auth/jwt/token.h"

#include "auth/jwt/json_object.h"
#include "sse/base64.h"

namespace sse::jwt {
namespace {

Result<void> readHeader(std::string_view encoded, Token& token) {
  const auto bytes = base64::decodeUrl(encoded);
  if (!bytes) return invalid("token header: expected base64url without padding");
  const auto header = parseObject(*bytes);
  if (!header) return invalid("token header: expected a JSON object without duplicate keys");
  const auto name = stringMember(*header, "alg");
  if (!name) return invalid("token header: expected a string alg");
  const auto algorithm = algorithmNamed(*name);
  if (!algorithm) return invalid("token header: alg is not an accepted algorithm");
  if (header->contains("crit")) return invalid("token header: crit extensions are not supported");
  token.algorithm = *algorithm;
  token.type = stringMember(*header, "typ").value_or("");
  if (!header->contains("kid")) return {};
  token.key_id = stringMember(*header, "kid");
  if (!token.key_id) return invalid("token header: expected a string kid");
  return {};
}

/// Like `readHeader`, but each thread remembers the last valid header, because all tokens signed with one key share it.
Result<void> readHeaderCached(std::string_view encoded, Token& token) {
  thread_local std::string last_encoded;
  thread_local Token last_fields;
  if (!encoded.empty() && encoded == last_encoded) {
    token = last_fields;
    return {};
  }
  if (auto read = readHeader(encoded, token); !read.ok()) return read;
  last_encoded.clear();  // in case a copy throws
  last_fields = token;
  last_encoded = encoded;
  return {};
}

}  // namespace

Result<Token> parseToken(std::string_view text) {
  const auto first = text.find('.');
  const auto second = first == std::string_view::npos ? first : text.find('.', first + 1);
  if (second == std::string_view::npos || text.find('.', second + 1) != std::string_view::npos) {
    return invalid("token: expected three parts");
  }
  Token token;
  const auto header = readHeaderCached(text.substr(0, first), token);
  if (!header.ok()) return header.error();
  auto payload = base64::decodeUrl(text.substr(first + 1, second - first - 1));
  if (!payload) return invalid("token payload: expected base64url without padding");
  auto signature = base64::decodeUrl(text.substr(second + 1));
  if (!signature || signature->empty()) return invalid("token signature: expected base64url without padding");
  token.signed_text = text.substr(0, second);
  token.payload = std::move(*payload);
  token.signature = std::move(*signature);
  return token;
}

}  // namespace sse::jwt
