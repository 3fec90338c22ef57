sse_find_library(CARES cares ares.h)
sse_plugin_needs(CARES_FOUND c-ares)
sse_plugin(discovery dns LIBRARIES ${CARES_LIBRARY})
target_include_directories(sse_plugin_discovery_dns_code SYSTEM PUBLIC ${CARES_INCLUDE_DIR})
# Newer c-ares releases deprecate the API that we need for Debian 12's version.
target_compile_definitions(sse_plugin_discovery_dns_code PRIVATE CARES_NO_DEPRECATED)
