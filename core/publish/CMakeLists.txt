sse_room(publish ROOMS channel base LIBRARIES nlohmann_json::nlohmann_json)
