sse_room(cluster ROOMS base)
