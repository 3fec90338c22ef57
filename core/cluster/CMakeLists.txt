sse_room(cluster ROOMS resume channel bus observe base)
