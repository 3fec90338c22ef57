sse_find_library(HIREDIS hiredis hiredis/hiredis.h)
sse_plugin_needs(HIREDIS_FOUND hiredis)
sse_plugin(transport redis LIBRARIES ${HIREDIS_LIBRARY} sse_plugin_shared_log_index_code
  sse_plugin_shared_credentials_code)
target_include_directories(sse_plugin_transport_redis_code SYSTEM PUBLIC ${HIREDIS_INCLUDE_DIR})

include(Lua.cmake)
sse_embed_lua(sse_plugin_transport_redis_code)
