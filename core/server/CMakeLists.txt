sse_room(server ROOMS net http observe memory base)
