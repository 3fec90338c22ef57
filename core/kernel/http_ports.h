#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/fd.h"
#include "config/values.h"
#include "kernel/http_loops.h"
#include "memory/budget.h"
#include "net/admission.h"
#include "net/tls_context.h"
#include "sse/metrics.h"
#include "sse/result.h"

namespace sse::kernel {

/// Manages the HTTP port and the optional `admin.port`: their addresses, certificates and connection limits, and their
/// sockets until the loops take ownership. Owned by the node, and outlives the loops.
class HttpPorts {
 public:
  /// `values` is the startup configuration, which must outlive this object.
  HttpPorts(const config::Values& values, memory::Budget& memory, Metrics& metrics);

  /// Checks that admin.port differs from http.port. Otherwise the bind error would suggest that another process has the
  /// port. [main]
  [[nodiscard]] Result<void> differ() const;
  /// Validates the addresses, ports and certificates without opening a port. [main]
  [[nodiscard]] std::vector<std::string> problems() const;
  /// Loads the certificates configured in `values`. Returns nullptr if TLS is not enabled. [main or control]
  [[nodiscard]] Result<std::shared_ptr<const net::TlsContext>> readTls(const config::Values& values) const;

  /// Opens both ports, with one HTTP socket per loop. Returns Code::System if a system call fails. [main]
  Result<void> open(std::size_t loops);
  /// Opens only the HTTP port, using the same port number as before. [main or control]
  Result<void> openHttp(std::size_t loops);
  /// Hands the open sockets to the loops, which accept connections from now on. [main or control]
  void listen(HttpLoops& loops);

  /// Returns the HTTP port number, even if the operating system chose it. [any]
  [[nodiscard]] std::uint16_t http() const { return http_port_; }
  /// Updates the metric of open connections. [control]
  void countConnections() { admitted_.set(static_cast<std::int64_t>(http_admission_.open())); }

 private:
  const config::Values& values_;
  std::uint16_t http_port_;
  net::Admission http_admission_;
  net::Admission admin_admission_;
  std::vector<base::Fd> http_listeners_;  ///< one for each loop, on the same port
  base::Fd admin_listener_;
  Gauge& admitted_;
};

}  // namespace sse::kernel
