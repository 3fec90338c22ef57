sse_room(setup ROOMS net channel match config memory base)
