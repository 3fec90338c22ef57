find_package(ZLIB 1.2.12 REQUIRED)
sse_room(stream ROOMS presence net http channel resume observe base LIBRARIES ZLIB::ZLIB)
