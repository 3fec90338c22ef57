#pragma once

namespace sse::net {

/// Sets SSL_CERT_FILE to the system's CA bundle if OpenSSL would not find one. For example, the release tarball
/// contains Debian's OpenSSL, which looks in /usr/lib/ssl, whereas RHEL uses /etc/pki. An environment variable is used
/// so that plugins' libraries see it too. Call it before the first thread starts. [main]
void findSystemAuthorities();

}  // namespace sse::net
