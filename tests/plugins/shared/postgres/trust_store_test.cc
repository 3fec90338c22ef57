#include "shared/postgres/trust_store.h"

#include <cstdlib>
#include <doctest/doctest.h>
#include <filesystem>
#include <libpq-fe.h>
#include <optional>
#include <string>

namespace {

/// Sets an environment variable, or unsets it if `value` is null, until the end of the scope.
class ScopedVariable {
 public:
  ScopedVariable(const char* name, const char* value) : name_(name) {
    if (const char* previous = std::getenv(name)) previous_ = previous;
    set(value);
  }
  ~ScopedVariable() { set(previous_ ? previous_->c_str() : nullptr); }
  ScopedVariable(const ScopedVariable&) = delete;
  ScopedVariable& operator=(const ScopedVariable&) = delete;

 private:
  void set(const char* value) const { value != nullptr ? ::setenv(name_, value, 1) : ::unsetenv(name_); }

  const char* name_;
  std::optional<std::string> previous_;
};

/// What `sslrootcert=system` is replaced with, given this value of SSL_CERT_FILE.
std::string systemRootCertificate(const char* ssl_cert_file) {
  const ScopedVariable service("PGSERVICE", nullptr);
  const ScopedVariable file("SSL_CERT_FILE", ssl_cert_file);
  return sse::postgres::trustOverridesFor("postgresql://db/shop?sslmode=verify-full&sslrootcert=system").sslrootcert;
}

bool libpqHasSystemStore() { return PQlibVersion() >= 160'000; }

}  // namespace

TEST_CASE("without SSL_CERT_FILE, the system trust store is the CA bundle of the distribution") {
  const std::string debian = "/etc/ssl/certs/ca-certificates.crt";
  const auto found = systemRootCertificate(nullptr);
  CAPTURE(found);
  if (libpqHasSystemStore()) {
    CHECK(found == "system");
  } else if (std::filesystem::exists(debian)) {
    CHECK(found == debian);
  } else {
    // Debian's path is also the fallback on a system without any bundle.
    CHECK((found == debian || std::filesystem::is_regular_file(found)));
  }
  CHECK(systemRootCertificate("") == found);
}

TEST_CASE("SSL_CERT_FILE takes precedence over the CA bundle of the distribution") {
  const std::string expected = libpqHasSystemStore() ? "system" : "/opt/company/ca.pem";
  CHECK(systemRootCertificate("/opt/company/ca.pem") == expected);
}
