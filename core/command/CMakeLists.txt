sse_room(command ROOMS kernel client archive net config base)
