sse_room(client ROOMS base LIBRARIES sse_http_client Poco::Net nlohmann_json::nlohmann_json)
