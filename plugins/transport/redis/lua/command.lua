--- Runs its arguments as one command, regardless of format and epoch.
---
--#include lib/lease.lua

return redis.call(unpack(ARGV))
