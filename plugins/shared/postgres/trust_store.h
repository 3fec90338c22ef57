#pragma once

#include <string>

namespace sse::postgres {

/// Connection parameters that override those of the URL. An empty value overrides nothing.
struct TrustOverrides {
  std::string sslmode;
  std::string sslrootcert;
};

/// Makes libpq verify the server with the system trust store, in two cases that it does not handle itself:
///
/// - `sslmode=verify-full` without `sslrootcert`, if there is no `~/.postgresql/root.crt`.
/// - `sslrootcert=system`, which libpq supports only from version 16. As there, `sslmode` defaults to `verify-full`.
///
/// Weaker modes are left alone, because anyone can get a certificate from a public authority for some name. Examines
/// files and the environment. [worker]
TrustOverrides trustOverridesFor(const std::string& url);

}  // namespace sse::postgres
