--- Runs its arguments as one Redis command. Unlike the other scripts, it does not check the log's format or epoch.
---
--#include lib/lease.lua

return redis.call(unpack(ARGV))
