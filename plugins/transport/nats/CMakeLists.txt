# find_package is not used, because the CMake files of Debian's libnats-dev require a static library that it lacks.
sse_find_library(NATS nats nats/nats.h)
sse_plugin_needs(NATS_FOUND nats.c)
sse_plugin(transport nats LIBRARIES ${NATS_LIBRARY} OpenSSL::SSL Poco::Net sse_plugin_shared_credentials_code)
target_include_directories(sse_plugin_transport_nats_code SYSTEM PUBLIC ${NATS_INCLUDE_DIR})
