sse_room(api
  ROOMS web access archive publish presence server net http stream resume channel match cluster observe config memory base
  LIBRARIES nlohmann_json::nlohmann_json)
