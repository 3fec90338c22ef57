#include "shared/credentials/tls_files.h"

#include <utility>

namespace sse::credentials {
namespace {

/// Ignores errors, because Host::tlsClient reads the same file and reports why it cannot be read.
std::string contentOrEmpty(const std::string& path) {
  auto content = readRegularFile(path);
  return content ? std::move(*content) : std::string();
}

}  // namespace

Result<std::unique_ptr<TlsFiles>> TlsFiles::load(Host& host, TlsClientSettings settings) {
  auto files = std::make_unique<TlsFiles>(host, std::move(settings));
  if (const auto loaded = files->loadIfChanged(); !loaded) return loaded.error();
  return files;
}

TlsFiles::TlsFiles(Host& host, TlsClientSettings settings)
    : host_(host),
      settings_(std::move(settings)),
      rereader_(host, settings_.options, [this] { return loadIfChanged(); }) {}

/// Creates a new TLS client only if a file has changed, because loading a trust store is slow, and a plugin reconnects
/// several times a second during an outage.
Result<void> TlsFiles::loadIfChanged() {
  Contents contents{contentOrEmpty(settings_.ca_file), contentOrEmpty(settings_.client_certificate),
                    contentOrEmpty(settings_.client_key)};
  if (client_ && contents == latest_) return outcome_;
  latest_ = std::move(contents);
  auto client = host_.tlsClient(settings_);
  outcome_ = client ? Result<void>() : client.error();
  if (client) {
    client_ = std::move(*client);
    valid_ = latest_;
  }
  return outcome_;
}

}  // namespace sse::credentials
