sse_room(stream ROOMS presence net http channel resume observe base LIBRARIES ZLIB::ZLIB)
