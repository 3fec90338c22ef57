sse_room(memory ROOMS base)
