sse_plugin(auth webhook LIBRARIES OpenSSL::Crypto)
