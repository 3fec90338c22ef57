sse_plugin(transport relay LIBRARIES sse_http_client OpenSSL::Crypto)
