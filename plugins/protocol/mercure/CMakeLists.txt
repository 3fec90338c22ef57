sse_plugin(protocol mercure LIBRARIES OpenSSL::Crypto)
