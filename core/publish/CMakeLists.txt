sse_room(publish ROOMS channel memory base LIBRARIES nlohmann_json::nlohmann_json)
