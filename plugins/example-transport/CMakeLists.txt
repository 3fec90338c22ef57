cmake_minimum_required(VERSION 3.25)
project(sse-transport-memory VERSION 1.0.0 LANGUAGES CXX)

find_package(SseCluster REQUIRED)
sse_cluster_add_plugin(transport memory plugin.cc event_log.cc)
sse_cluster_install_plugin(transport-memory)

enable_testing()
# A small log lets the suite check evictions too.
add_test(NAME conformance COMMAND SseCluster::plugin-check $<TARGET_FILE:transport-memory> --set memory.max_bytes=16MiB)
