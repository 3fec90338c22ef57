cmake_minimum_required(VERSION 3.25)
project(sse-filter-mask VERSION 1.0.0 LANGUAGES CXX)

find_package(SseCluster REQUIRED)
sse_cluster_add_plugin(filter mask plugin.cc)
sse_cluster_install_plugin(filter-mask)

enable_testing()
add_executable(plugin_test plugin_test.cc $<TARGET_OBJECTS:filter-mask>)
# The test links the plugin's code, and therefore its libraries too.
target_link_libraries(plugin_test PRIVATE SseCluster::conformance $<TARGET_PROPERTY:filter-mask,LINK_LIBRARIES>)
add_test(NAME plugin COMMAND plugin_test)
# --event is a channel and data that the filter must accept.
add_test(NAME conformance COMMAND SseCluster::plugin-check $<TARGET_FILE:filter-mask> --event "news=top secret")
