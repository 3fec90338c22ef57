sse_room(publish ROOMS channel base)
