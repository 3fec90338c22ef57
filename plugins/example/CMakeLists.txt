cmake_minimum_required(VERSION 3.25)
project(sse-discovery-file VERSION 1.0.0 LANGUAGES CXX)

find_package(SseCluster REQUIRED)
sse_cluster_add_plugin(discovery file plugin.cc member_file.cc)
sse_cluster_install_plugin(discovery-file)

enable_testing()
add_executable(member_file_test member_file_test.cc member_file.cc)
target_link_libraries(member_file_test PRIVATE SseCluster::sdk)
add_test(NAME member_file COMMAND member_file_test)
add_test(NAME conformance COMMAND SseCluster::plugin-check $<TARGET_FILE:discovery-file>
  --set file.path=${CMAKE_CURRENT_SOURCE_DIR}/peers.json)
