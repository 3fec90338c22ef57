#pragma once

#include <ctime>
#include <map>
#include <ostream>
#include <string>
#include <vector>

#include "sse/result.h"

namespace sse::client {

/// `sse-cluster token new` and `token jwt`, as the command line has them.
struct TokenCommand {
  bool web = false;  ///< a JSON Web Token is wanted
  std::string name;  ///< empty: not given
  std::vector<std::string> publish;
  std::vector<std::string> subscribe;
  std::vector<std::string> admin;
  std::string expires;  ///< in UTC, as 2027-01-31T12:00:00Z; empty: not given
  std::vector<std::string> end = {};

  [[nodiscard]] bool givesRights() const {
    return !(publish.empty() && subscribe.empty() && admin.empty() && end.empty());
  }
};

/// Reads `new` or `jwt` and the flags; `--expires` is a time or a duration from `now` on. Code::InvalidArgument names
/// the flag. [any]
Result<TokenCommand> parseToken(const std::vector<std::string>& positional,
                                const std::map<std::string, std::string>& flags, std::time_t now);

/// Seconds since 1970 of such a time. [any]
std::time_t unixTime(const std::string& utc);

/// Makes a token of 256 bits from the system's randomness and says it on `out`, once, with the row that belongs in
/// `token.file`; keeps nothing. Returns the exit status. [any]
int runToken(const TokenCommand& command, std::ostream& out);

}  // namespace sse::client
