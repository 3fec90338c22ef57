sse_room(stream ROOMS presence net http channel resume observe memory base LIBRARIES ZLIB::ZLIB)
