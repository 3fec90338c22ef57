cmake_minimum_required(VERSION 3.25)
project(sse-discovery-consul VERSION 1.0.0 LANGUAGES CXX)

if(NOT TARGET SseCluster::sdk) # the target already exists if this folder is part of the node's own build
  find_package(SseCluster REQUIRED)
endif()
sse_cluster_add_plugin(discovery consul plugin.cc members.cc)
if(PROJECT_IS_TOP_LEVEL)
  sse_cluster_install_plugin(discovery-consul)
endif()

enable_testing()
add_executable(consul_test consul_test.cc $<TARGET_OBJECTS:discovery-consul>)
target_link_libraries(consul_test PRIVATE SseCluster::conformance)
add_test(NAME consul COMMAND consul_test)
# Nothing listens on this port, so the suite checks how the plugin behaves while its service is unreachable.
# It skips the checks that need a response. To run them too, pass the URL of a test server.
add_test(NAME consul_conformance COMMAND SseCluster::plugin-check $<TARGET_FILE:discovery-consul>
  --set consul.url=http://127.0.0.1:9/)
