--- Reads and writes the channel index (see batch_index.h). Each *block* of the index covers a range of event numbers,
--- and is named by the number after which it starts. Arguments: format, epoch, and one of these operations:
---
--- - `list` returns the names of all blocks.
--- - `read`, followed by name, offset and size of each part, returns the newest evicted number and then the parts.
--- - `store`, name, last number, bytes: stores a block unless one has this name. Returns 0 if it cannot be stored.
--- - `drop`, name: deletes a damaged block.
---
--#include lib/lease.lua
--#include lib/head.lua
--#include lib/common.lua
--#include lib/batch.lua

local operation, blockNames = ARGV[3], keyOf('blocks', '')
if operation == 'list' then return redis.call('ZRANGE', blockNames, '0', '-1') end
if operation == 'read' then
  local reply = {tonumber(redis.call('HGET', head, 'lost'))}
  for i = 4, #ARGV, 3 do
    reply[#reply + 1] = bytesAt(keyOf('block', ARGV[i]), tonumber(ARGV[i + 1]), tonumber(ARGV[i + 2]))
  end
  return reply
end

-- Accepted events must be indexed at maxmemory too. This HDEL deletes nothing, but permits the writes below: Redis
-- checks the limit only until a script's first write, and never for HDEL. With the flag `allow-oom` instead, a server
-- that cannot write would also reject the reads above.
redis.call('HDEL', head, '')
if operation == 'drop' then
--#include lib/eviction.lua
  dropBlock(ARGV[4])
elseif tonumber(ARGV[5]) > last or redis.call('EXISTS', log) == 0 then
  return 0
else
  if redis.call('SET', keyOf('block', ARGV[4]), ARGV[6], 'NX') then bytes = bytes + memoryOf(#ARGV[6]) end
  -- Add the block to `blocks` even if it already existed, because that sorted set may have been lost.
  redis.call('ZADD', blockNames, 'NX', ARGV[5], ARGV[4])
end
redis.call('HSET', head, 'bytes', digits(bytes))
return 1
