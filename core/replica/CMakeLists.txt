sse_room(replica ROOMS publish resume channel base)
