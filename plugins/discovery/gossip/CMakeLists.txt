sse_plugin(discovery gossip LIBRARIES OpenSSL::Crypto)
