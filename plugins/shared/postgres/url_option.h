#pragma once

#include <memory>

#include "shared/credentials/credential.h"
#include "shared/postgres/url.h"
#include "sse/config.h"
#include "sse/descriptor.h"

namespace sse::postgres {

/// Both the input and the transport list this option.
constexpr Option kUrlOption = {
    .key = "postgres.url",
    .type = OptionType::String,
    .default_text = nullptr,
    .help =
        "libpq connection string of the database that contains the tables from `sse-cluster sql`, such as "
        "postgresql://user:password@host/name",
    .secret = true,
    .reload = true};

/// The current value of `postgres.url` or `postgres.url_file`. Owned by a plugin. [control]
class UrlOption {
 public:
  /// Call it at startup and for each reload. If the new URL is invalid, the previous one stays.
  Result<void> configure(Host& host, const Settings& settings);
  /// Rereads the file, if there is one. Call it for each new connection. [started]
  Url read();
  /// Call it when the plugin stops.
  void reset() { credential_.reset(); }

 private:
  std::unique_ptr<credentials::Credential> credential_;
};

}  // namespace sse::postgres
