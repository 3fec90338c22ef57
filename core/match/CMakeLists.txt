sse_room(match ROOMS base LIBRARIES ${RE2_LIBRARY} ${RE2_DEPENDENCIES})
target_include_directories(sse_match SYSTEM PRIVATE ${RE2_INCLUDE_DIR})
