#pragma once

namespace sse::net {

/// Points SSL_CERT_FILE at this system's certificate authorities, if OpenSSL would find none. Example: the tarball has
/// Debian's OpenSSL, which looks in /usr/lib/ssl, and RHEL keeps them in /etc/pki. A variable, so that the libraries of
/// plugins see it too. Call it before the first thread starts. [main]
void findSystemAuthorities();

}  // namespace sse::net
