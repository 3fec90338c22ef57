#pragma once

namespace sse::net {

/// Prevents OpenSSL from freeing its state at exit, when threads of a plugin's library, such as the NATS client, may
/// still be using it. Must be called before any other OpenSSL function. [main]
void keepOpenSslAtExit();

}  // namespace sse::net
