#include "shared/postgres/trust_store.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <libpq-fe.h>
#include <pwd.h>
#include <unistd.h>

#include "shared/postgres/url.h"

namespace sse::postgres {
namespace {

constexpr int kFirstLibpqWithSystemStore = 160'000;

std::string environmentValue(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

std::string effectiveSetting(const std::string& url, const char* name, const char* variable) {
  const auto value = settingOf(url, name).value_or("");
  return value.empty() ? environmentValue(variable) : value;
}

bool fileExists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

/// Depending on its version, libpq finds the home directory in HOME or in the user database.
bool hasDefaultRootCertificate() {
  const std::string file = "/.postgresql/root.crt";
  if (const auto home = environmentValue("HOME"); !home.empty() && fileExists(home + file)) return true;
  passwd entry{};
  passwd* user = nullptr;
  std::array<char, 4096> buffer{};
  ::getpwuid_r(::geteuid(), &entry, buffer.data(), buffer.size(), &user);
  return user != nullptr && fileExists(user->pw_dir + file);
}

std::string systemTrustStore() {
  if (PQlibVersion() >= kFirstLibpqWithSystemStore) return "system";
  if (auto file = environmentValue("SSL_CERT_FILE"); !file.empty()) return file;
  static constexpr std::array kBundles = {
      "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Alpine, Arch
      "/etc/pki/tls/certs/ca-bundle.crt",                   // RHEL, Amazon Linux
      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora
      "/etc/ssl/ca-bundle.pem",                             // SUSE
  };
  const auto* const found = std::ranges::find_if(kBundles, fileExists);
  // If there is none, libpq's error names a file that the operator can install.
  return found != kBundles.end() ? *found : kBundles.front();
}

}  // namespace

TrustOverrides trustOverridesFor(const std::string& url) {
  // A service file can set both parameters, and takes precedence over the environment.
  if (!effectiveSetting(url, "service", "PGSERVICE").empty()) return {};
  const auto mode = effectiveSetting(url, "sslmode", "PGSSLMODE");
  const auto root = effectiveSetting(url, "sslrootcert", "PGSSLROOTCERT");
  const bool requested = root == "system" && (mode.empty() || mode == "verify-full");
  const bool implied = root.empty() && mode == "verify-full" && !hasDefaultRootCertificate();
  if (!requested && !implied) return {};
  return {.sslmode = "verify-full", .sslrootcert = systemTrustStore()};
}

}  // namespace sse::postgres
