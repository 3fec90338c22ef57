cmake_minimum_required(VERSION 3.25)
project(sse-input-tail VERSION 1.0.0 LANGUAGES CXX)

find_package(SseCluster REQUIRED)
sse_cluster_add_plugin(input tail plugin.cc line_file.cc)
sse_cluster_install_plugin(input-tail)

enable_testing()
add_test(NAME remove_source COMMAND ${CMAKE_COMMAND} -E rm -f events.txt events.txt.offset)
add_test(NAME conformance COMMAND SseCluster::plugin-check $<TARGET_FILE:input-tail>
  --set tail.path=events.txt --produce "cat >>events.txt")
set_tests_properties(remove_source PROPERTIES FIXTURES_SETUP source)
set_tests_properties(conformance PROPERTIES FIXTURES_REQUIRED source)
