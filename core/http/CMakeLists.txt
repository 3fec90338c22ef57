sse_room(http ROOMS base LIBRARIES Boost::headers ${NGHTTP2_LIBRARY})
target_include_directories(sse_http SYSTEM PRIVATE ${NGHTTP2_INCLUDE_DIR})
