sse_plugin(auth jwt LIBRARIES OpenSSL::Crypto)
