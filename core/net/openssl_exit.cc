#include "net/openssl_exit.h"

#include <openssl/crypto.h>

namespace sse::net {

void keepOpenSslAtExit() { OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr); }

}  // namespace sse::net
