sse_room(channel ROOMS match memory base)
