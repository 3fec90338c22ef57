sse_room(archive ROOMS publish channel base LIBRARIES nlohmann_json::nlohmann_json OpenSSL::Crypto)
