#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/result.h"

namespace sse::postgres {

/// The option `postgres.url`, validated and normalized for libpq. A value type that any thread may use.
///
/// Example: "postgresql+asyncpg://u@db/shop?schema=sales&pgbouncer=true" has the text "postgresql://u@db/shop" and the
/// schema "sales".
class Url {
 public:
  /// Accepts libpq connection strings and the URLs of Prisma and SQLAlchemy, also with the text that
  /// credentials::unwrapUrl removes. Errors contain no part of the password.
  static Result<Url> parse(std::string_view written);

  /// Returns the connection string for libpq.
  [[nodiscard]] const std::string& text() const { return text_; }
  /// Returns the schema to search first, or an empty string to use the role's search_path.
  [[nodiscard]] const std::string& schema() const { return schema_; }

  /// Masks anything in `message` that may be part of the password. For example, libpq parses "u:12/x@db" as the host
  /// "u" and the port 12, and quotes both in its errors.
  [[nodiscard]] std::string mask(std::string message) const;

 private:
  Result<void> readUrl(std::string_view scheme, std::string_view rest);
  Result<void> readQuery(std::string_view query);

  std::string text_;
  std::string schema_;
  std::vector<std::string> suspects_;  ///< possible password fragments that libpq reads as something else
};

/// Returns a parameter of the connection string `text`: empty if it is not set, nothing if libpq cannot parse the text.
std::optional<std::string> settingOf(const std::string& text, std::string_view name);

}  // namespace sse::postgres
