#include "users.h"

#include <crypt.h>
#include <cstddef>
#include <functional>
#include <memory>
#include <sse/base64.h>

#include <nlohmann/json.hpp>

#include "sse/credentials.h"
#include "sse/file.h"

namespace basic {
namespace {

constexpr std::size_t kMostMib = 1;

sse::Error wrong(const std::string& where, const std::string& expected) {
  return {sse::Code::InvalidArgument, where + ": expected " + expected};
}

std::optional<std::string> decodeBase64(std::string_view text) {
  return sse::base64::kStandard.decode(text.substr(0, text.find_last_not_of('=') + 1));
}

}  // namespace

sse::Result<Users> parseUsers(const std::string& text) {
  const auto json = nlohmann::json::parse(text, nullptr, false);
  if (!json.is_object() || json.empty()) return wrong("file", R"({"name": {"password": "$6$…"}, …})");
  Users users;
  for (const auto& [name, row] : json.items()) {
    const auto hash = row.is_object() ? row.find("password") : row.end();
    if (hash == row.end() || !hash->is_string() || !hash->get<std::string>().starts_with('$')) {
      return wrong(name + ": password", "a hash, as `openssl passwd -6` prints it");
    }
    auto rights = sse::Rights::read(row);
    if (!rights) return sse::Error{rights.error().code, name + ": " + rights.error().text};
    users[name] = {hash->get<std::string>(), *std::move(rights), std::hash<std::string>()(name + row.dump()) | 1U};
  }
  return users;
}

sse::Result<Users> readUsers(const std::string& path) {
  const auto text = sse::readFile(path, kMostMib);
  if (!text) return sse::Error{text.error().code, path + ": " + text.error().text};
  auto users = parseUsers(*text);
  if (!users) return sse::Error{users.error().code, path + ": " + users.error().text};
  return users;
}

std::optional<Login> parseLogin(std::string_view authorization) {
  authorization.remove_prefix(sse::authSchemeOf(authorization).size());
  authorization.remove_prefix(std::min(authorization.find_first_not_of(' '), authorization.size()));
  const auto text = decodeBase64(authorization);
  const auto colon = text ? text->find(':') : std::string::npos;
  if (colon == std::string::npos) return std::nullopt;
  return Login{text->substr(0, colon), text->substr(colon + 1)};
}

const User* find(const Users& users, const Login& login) {
  const auto found = users.find(login.name);
  // Hash the password for an unknown name too. Otherwise the response time would reveal which names exist.
  const auto& hash = (found == users.end() ? users.begin() : found)->second.hash;
  const auto memory = std::make_unique<crypt_data>();
  const char* const hashed = crypt_r(login.password.c_str(), hash.c_str(), memory.get());
  return found != users.end() && hashed != nullptr && hash == hashed ? &found->second : nullptr;
}

}  // namespace basic
