cmake_minimum_required(VERSION 3.25)
project(sse-protocol-documents VERSION 1.0.0 LANGUAGES CXX)
find_package(SseCluster REQUIRED)

sse_cluster_add_plugin(protocol documents plugin.cc)

enable_testing()
add_executable(documents_test documents_test.cc $<TARGET_OBJECTS:protocol-documents>)
target_link_libraries(documents_test PRIVATE SseCluster::conformance)
add_test(NAME documents COMMAND documents_test)
add_dependencies(protocol-documents SseCluster::plugin-check) # the test below runs this tool
add_test(NAME conformance COMMAND SseCluster::plugin-check $<TARGET_FILE:protocol-documents>)
