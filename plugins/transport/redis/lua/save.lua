#!lua flags=allow-oom
--- Stores current values, unless another node has saved first. Arguments: format, epoch, key of the hash, the expected
--- state record (the metadata in the field with the empty name), and pairs of a field name and its value. An empty
--- value deletes the field. Returns 1 if the values were stored, or 0 if the state record differs.
---
--- Publishes stop at maxmemory, but values that were accepted before must still be saved, hence `allow-oom`. Otherwise
--- the log could evict them, and nothing would expire by age while they wait.
---
--#include lib/lease.lua
--#include lib/head.lua

if state.tag ~= tag then return redis.error_reply('OTHERLOG expected ' .. (state.tag or 'none')) end
local values = ARGV[3]
if (redis.call('HGET', values, '') or '') ~= ARGV[4] then return 0 end
for i = 5, #ARGV, 2 do
  local name, row = ARGV[i], ARGV[i + 1]
  if row == '' then redis.call('HDEL', values, name) else redis.call('HSET', values, name, row) end
end
return 1
