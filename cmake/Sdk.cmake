# The SDK of plugins. The node's own build includes this file. So does the build of a plugin that gets this repository by
# FetchContent: it needs the headers of nlohmann_json, and no other library of the node.
if(NOT TARGET nlohmann_json::nlohmann_json)
  find_package(nlohmann_json REQUIRED GLOBAL)
endif()
find_package(Threads REQUIRED GLOBAL)
set(sdk ${PROJECT_SOURCE_DIR}/core/sdk)

add_library(sse_sdk INTERFACE)
target_include_directories(sse_sdk INTERFACE
  $<BUILD_INTERFACE:${sdk}> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_compile_features(sse_sdk INTERFACE cxx_std_20)
target_link_libraries(sse_sdk INTERFACE nlohmann_json::nlohmann_json)

# What is behind Host::httpClient, in nodes and in tests. Plugins do not link it.
file(GLOB http_client CONFIGURE_DEPENDS ${sdk}/sse/http_client/*.cc)
add_library(sse_http_client STATIC ${http_client})
target_link_libraries(sse_http_client PUBLIC sse_sdk)

# What tests of plugins run them in, and the tool that runs the conformance suite.
file(GLOB conformance CONFIGURE_DEPENDS ${sdk}/sse/conformance/*.cc ${sdk}/sse/internal/*.cc)
add_library(sse_conformance STATIC ${conformance})
target_link_libraries(sse_conformance PUBLIC sse_http_client sse_sdk Threads::Threads ${CMAKE_DL_LIBS})
add_executable(sse-plugin-check ${sdk}/plugin_check.cc)
target_link_libraries(sse-plugin-check PRIVATE sse_conformance)
target_link_options(sse-plugin-check PRIVATE -rdynamic)
set_target_properties(sse-plugin-check PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

# The names that an installed SDK has as well.
add_library(SseCluster::sdk ALIAS sse_sdk)
add_library(SseCluster::conformance ALIAS sse_conformance)
add_executable(SseCluster::plugin-check ALIAS sse-plugin-check)
include(${CMAKE_CURRENT_LIST_DIR}/SseClusterPlugin.cmake)
