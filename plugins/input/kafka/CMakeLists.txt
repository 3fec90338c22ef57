# librdkafka is linked as a shared library even for the tarball, which bundles it together with its dependencies.
find_library(RDKAFKA_LIBRARY rdkafka)
sse_plugin_needs(RDKAFKA_LIBRARY librdkafka)
sse_plugin(input kafka COMPONENT kafka LIBRARIES ${RDKAFKA_LIBRARY} sse_plugin_shared_credentials_code)
