# A private library that the disk and redis transports link. It is not a plugin, and not a part of the SDK.
add_library(sse_plugin_shared_log_index_code STATIC block.cc block_builder.cc log_index.cc)
target_include_directories(sse_plugin_shared_log_index_code PUBLIC ${CMAKE_SOURCE_DIR}/plugins)
target_link_libraries(sse_plugin_shared_log_index_code PUBLIC sse_sdk)
