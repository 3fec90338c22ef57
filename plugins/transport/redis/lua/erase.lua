#!lua flags=allow-oom
--- Erases the events of deleted channels from batches. Arguments: format, epoch, and one of these operations:
---
--- - `claim`, the node's epoch, a count: returns the oldest pending deletions as channels and numbers in turn, unless
---   another node is erasing. The claim only avoids duplicate work, and expires if its node dies.
--- - `erase`, channel, the deletion's number if no further events follow or else 0, and event numbers. Other channels'
---   events among them stay. Returns how many of the numbers it has handled.
---
--- The script has the flag `allow-oom`, because erasing is how a full server frees memory.
---
--#include lib/lease.lua
--#include lib/head.lua
--#include lib/common.lua
--#include lib/batch.lua

local deletions = keyOf('deletions', '')
if ARGV[3] == 'claim' then
  local claim = keyOf('eraser', '')
  if (redis.call('GET', claim) or ARGV[4]) ~= ARGV[4] then return {} end
  redis.call('SET', claim, ARGV[4], 'PX', '3000')
  return redis.call('ZRANGE', deletions, '0', digits(ARGV[5] - 1), 'WITHSCORES')
end
local channel, erased = ARGV[4], {}

local function eraseRecord(batch, number)
  local offset, size = extentOf(batch, number)
  -- Skip a record that ends beyond its batch. The batch is damaged, and SETRANGE would extend it.
  if not offset or offset + size > redis.call('STRLEN', batch.key) then return end
  local names, others, found = namesAt(batch.key, offset, size), {}, false
  for name in eachName(names) do
    if name == channel then found = true else others[#others + 1] = name end
  end
  if not found then return end
  if #others > 0 then
    local rest = table.concat(others, '\n')
    return redis.call('SETRANGE', batch.key, digits(offset + 5), rest .. string.rep('\n', #names - #rest))
  end
  redis.call('SETRANGE', batch.key, digits(offset), string.rep('\0', size))
  erased[batch.key], work = (erased[batch.key] or 0) + size, work + size
end

-- Returns the batch with its erased records made empty.
local function compacted(text)
  local count = struct.unpack('<I4', text, 5)
  local offset = 12 + 4 * count
  local offsets, kept = {struct.pack('<I4I4I4', 0, count, offset)}, {}
  for i = 1, count do
    local from, to = struct.unpack('<I4I4', text, 5 + 4 * i)
    if from < to and string.byte(text, from + 1) ~= 0 then
      kept[#kept + 1], offset = string.sub(text, from + 1, to), offset + to - from
    end
    offsets[i + 1] = struct.pack('<I4', offset)
  end
  return table.concat(offsets) .. table.concat(kept)
end

-- Adds `size` to the batch's count of erased bytes. Overwriting records with zeros frees no memory, so the batch must
-- be rewritten without them. Rewriting is expensive, and is done only once half of the batch is erased.
local function release(key, size)
  local length, total = redis.call('STRLEN', key), size + struct.unpack('<I4', bytesAt(key, 0, 4))
  if 2 * total < length then return redis.call('SETRANGE', key, '0', struct.pack('<I4', total)) end
  local is_valid, text = pcall(compacted, redis.call('GET', key))
  if not is_valid then return end
  redis.call('SET', key, text)
  bytes = bytes - memoryOf(length) + memoryOf(#text)
end

local at = 6
while at <= #ARGV and work < maxWork / 2 do
  local batch = batchOf(tonumber(ARGV[at]))
  if batch then eraseRecord(batch, tonumber(ARGV[at])) end
  at = at + 1
end
for key, size in pairs(erased) do release(key, size) end
redis.call('HSET', head, 'bytes', digits(bytes))
-- If the channel has been deleted again, that deletion stays pending.
if at > #ARGV and tonumber(redis.call('ZSCORE', deletions, channel) or -1) == tonumber(ARGV[5]) then
  redis.call('ZREM', deletions, channel)
end
return at - 6
