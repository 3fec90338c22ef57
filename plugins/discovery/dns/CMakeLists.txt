sse_find_library(CARES cares ares.h)
sse_plugin_needs(CARES_FOUND c-ares)
sse_plugin(discovery dns LIBRARIES ${CARES_LIBRARY})
target_include_directories(sse_plugin_discovery_dns_code SYSTEM PUBLIC ${CARES_INCLUDE_DIR})
# Newer releases of c-ares offer another interface beside the one of Debian 12.
target_compile_definitions(sse_plugin_discovery_dns_code PRIVATE CARES_NO_DEPRECATED)
