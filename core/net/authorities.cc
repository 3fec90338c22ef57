#include "net/authorities.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <openssl/x509.h>
#include <unistd.h>

namespace sse::net {

void findSystemAuthorities() {
  static constexpr std::array kBundles = {
      "/etc/pki/tls/certs/ca-bundle.crt",                   // RHEL, Amazon Linux
      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora
      "/etc/ssl/ca-bundle.pem",                             // SUSE
      "/etc/ssl/certs/ca-certificates.crt",                 // Arch, and images without OpenSSL
  };
  const auto exists = [](const char* path) { return ::access(path, F_OK) == 0; };
  if (std::getenv("SSL_CERT_FILE") != nullptr || std::getenv("SSL_CERT_DIR") != nullptr) return;
  if (exists(X509_get_default_cert_file()) || exists(X509_get_default_cert_dir())) return;
  const auto* const bundle = std::ranges::find_if(kBundles, exists);
  if (bundle != kBundles.end()) ::setenv("SSL_CERT_FILE", *bundle, 0);
}

}  // namespace sse::net
