#pragma once

namespace sse::net {

/// Keeps OpenSSL from freeing its state when the process exits: threads of a plugin's library, such as that of NATS,
/// may still use it then. It has an effect only before any other call of OpenSSL. [main]
void keepOpenSslAtExit();

}  // namespace sse::net
