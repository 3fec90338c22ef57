cmake_minimum_required(VERSION 3.25)
project(sse-protocol-hooks VERSION 1.0.0 LANGUAGES CXX)
find_package(SseCluster REQUIRED)

sse_cluster_add_plugin(protocol hooks plugin.cc)
sse_cluster_install_plugin(protocol-hooks)

enable_testing()
add_dependencies(protocol-hooks SseCluster::plugin-check) # the test below runs this tool
add_test(NAME conformance COMMAND SseCluster::plugin-check $<TARGET_FILE:protocol-hooks>)
