sse_room(access ROOMS net http match config base)
