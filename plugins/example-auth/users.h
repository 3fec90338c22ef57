#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "sse/result.h"
#include "sse/rights.h"

namespace basic {

struct User {
  std::string hash;  ///< the password hash in crypt(5) format: `$6$salt$…`
  sse::Rights rights;
  std::uint64_t credential = 0;  ///< changes whenever this user's entry in the file changes
};

/// Maps each user name to its user.
using Users = std::map<std::string, User, std::less<>>;

/// Parses the contents of a user file: `{"alice": {"password": "$6$…", "subscribe": ["*"]}}`. On failure, the error
/// message names the invalid entry. [any]
sse::Result<Users> parseUsers(const std::string& text);

/// Reads and parses the user file at `path`, using blocking I/O. Error messages include the path. [control]
sse::Result<Users> readUsers(const std::string& path);

struct Login {
  std::string name;
  std::string password;
};

/// Parses the value of an `Authorization: Basic …` header (RFC 7617). Returns nullopt if it is malformed. [any]
std::optional<Login> parseLogin(std::string_view authorization);

/// The user with this name and password, or nullptr. Takes some milliseconds, so that passwords cannot be guessed
/// quickly. [worker]
const User* find(const Users& users, const Login& login);

}  // namespace basic
