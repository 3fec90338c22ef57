#pragma once

#include <map>
#include <memory>
#include <string>

#include "sse/addresses.h"
#include "sse/host.h"
#include "sse/http_client.h"
#include "sse/http_client/pool.h"
#include "sse/url.h"

namespace sse::http_client {

/// The HttpClient that a host provides to a plugin. It uses only the host's loop, workers and TLS, so nodes and tests
/// share this implementation. Owned by the plugin; the host must outlive it. [control]
class Client final : public HttpClient {
 public:
  Client(Host& host, Terms terms) : host_(host), terms_(std::move(terms)) {}

  void send(const HttpRequest& request, Done done) override;

 private:
  Result<void> start(const HttpRequest& request, Done& done);
  Pool& poolOf(const Url& url);

  Host& host_;
  const Terms terms_;
  std::map<std::string, std::unique_ptr<Pool>> pools_;  ///< by scheme, host and port
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

/// Resolves a name with the system's resolver. [worker]
inline Result<Addresses> systemNames(const std::string& name) { return addressesOf(name); }

}  // namespace sse::http_client
