--- Stores a batch (see batch.h), either whole or not at all. Arguments: format, epoch, maximum size of the log, number
--- of events, the value of the field `by` that identifies their publishes, the batch, and the number of *removals*,
--- which are events that delete a channel or remove a current value. Three arguments follow for each removal: its
--- index, its channel, and the flags `d` (it deletes the channel), `m` (it may be stored at the memory limit if it
--- frees memory) and `e` (the channel may have events in batches). Two follow for each idempotency key: its name, and
--- the event's index as a u16 followed by the bytes that identify the event's content.
---
--- Returns the number of the last event. If some events must not be stored, it stores none and returns pairs of an
--- index and a reason: the number of the first event with the same key, 0 if that has a different content, or an error
--- text.
---
--#include lib/lease.lua
--#include lib/common.lua
--#include lib/eviction.lua
--#include lib/batch.lua

local time, count, firstKey = now(), tonumber(ARGV[4]), 8 + 3 * ARGV[7]
local reasons = {}

local function isStored(number)
  if number <= boundary then return redis.call('XRANGE', log, digits(number), digits(number))[1] end
  local batch = batchOf(number)
  if not batch then return false end
  local offset, size = extentOf(batch, number)
  local channel = offset and eachName(namesAt(batch.key, offset, size))()
  return channel and tonumber(redis.call('ZSCORE', keyOf('deletions', ''), channel) or 0) <= number
end

-- A retry counts as a duplicate even if its event has been deleted, so that the event does not come back. A deleted run
-- mark is stored again, because its run may start over. Marks are recognized by their longer `value`.
local function noteDuplicate(key, number, isSame)
  local value = ARGV[firstKey + 2 * key - 1]
  local index = struct.unpack('<I2', value)
  if not reasons[index] and (#value <= 10 or isStored(number)) then
    reasons[index] = isSame(string.sub(value, 3)) and number or 0
  end
end

local function findKeys(hash, names)
  for key, known in ipairs(redis.call('HMGET', hash, unpack(names))) do
    if known then
      local first, stored, index = struct.unpack('<ddI2', known)
      if time - stored < keyLifetime then
        noteDuplicate(key, first + index, function(content) return content == string.sub(known, 19) end)
      end
    end
  end
end

-- Finds idempotency keys from before the switch to batches, when each was stored as a separate Redis string.
local function findKeysOfEntries(names)
  local function hex(text) return (string.gsub(text, '.', function(c) return string.format('%02x', c:byte()) end)) end
  local prefix, keys = keyOf('key', ''), {}
  for i, name in ipairs(names) do keys[i] = prefix .. string.format(string.rep('%02x', #name), name:byte(1, -1)) end
  for key, known in ipairs(redis.call('MGET', unpack(keys))) do
    local number, same = string.match(known or '', '^(%d+) (.*)$')
    if number then noteDuplicate(key, tonumber(number), function(content) return hex(content) == same end) end
  end
end

local function freesMemory(channel, flags)
  if not string.find(flags, 'm') then return false end
  if string.find(flags, 'e') then return true end
  if string.find(flags, 'd') and redis.call('EXISTS', keyOf('c', channel)) == 1 then return true end
  return redis.call('HEXISTS', string.sub(log, 1, -4) .. 'values', channel) == 1
end

-- If Redis is out of memory, only events that free memory are accepted. The final HDEL deletes nothing, but lets the
-- script store them: Redis checks the memory limit only until a script's first write, and never for HDEL.
local function admitAtMemoryLimit()
  local probe = redis.pcall('HSET', head, 'last', digits(last))
  if type(probe) ~= 'table' or not string.find(probe.err, '^OOM') then return end
  local admitted = {}
  for at = 8, firstKey - 1, 3 do admitted[tonumber(ARGV[at])] = freesMemory(ARGV[at + 1], ARGV[at + 2]) end
  for index = 0, count - 1 do
    if not admitted[index] then reasons[index] = reasons[index] or probe.err end
  end
  redis.call('HDEL', head, '')
end

local function storeKeys(first)
  local prefix, fields, size = struct.pack('<dd', first, time), {unpack(ARGV, firstKey)}, 0
  for i = 2, #fields, 2 do
    local value = prefix .. fields[i]
    fields[i], size = value, size + 80 + #value
  end
  redis.call('HSET', keyOf('keys', 'new'), unpack(fields))
  state.keys_new = redis.call('HINCRBY', head, 'keys_new', digits(size))
end

-- Hides the channel's events from readers. Later, a node's Eraser erases the events that are in batches, and the poll
-- script erases those from before the switch to batches.
local function deleteChannel(channel, number)
  redis.call('ZADD', keyOf('deletions', ''), digits(number), channel)
  if retireList(channel, number) then redis.call('SADD', keyOf('retired', ''), channel) end
end

if firstKey < #ARGV then
  local names = {}
  for i = 1, (#ARGV - firstKey + 1) / 2 do names[i] = ARGV[firstKey + 2 * i - 2] end
  findKeys(keyOf('keys', 'new'), names)
  if tonumber(state.keys_old or 0) > 0 then findKeys(keyOf('keys', 'old'), names) end
  if time < tonumber(string.match(state.batched, ' (%d+)')) then findKeysOfEntries(names) end
end
if firstKey > 8 then admitAtMemoryLimit() end
if next(reasons) then
  local rejected = {}
  for index = 0, count - 1 do
    if reasons[index] then rejected[#rejected + 1] = {index, reasons[index]} end
  end
  return rejected
end

local first, batch = last + 1, ARGV[6]
redis.call('SET', batchKey(first), batch)
last, bytes = last + count, bytes + memoryOf(#batch)
redis.call('XADD', log, string.format('%d-%d', last, time), 'batch', '', 'count', ARGV[4], 'size', digits(#batch),
  'by', ARGV[5])
if firstKey < #ARGV then storeKeys(first) end
for at = 8, firstKey - 1, 3 do
  if string.find(ARGV[at + 2], 'd') then deleteChannel(ARGV[at + 1], first + ARGV[at]) end
end
redis.call('HSET', head, 'last', digits(last), 'bytes', digits(bytes))

-- Trim a little more than necessary, so that the next few calls do not have to trim.
local largest = roomForEvents(tonumber(ARGV[3]))
if bytes > largest then trim(maxWork / 4 + 8 * #batch, 0, largest - math.min(largest / 128, 262144)) end
return last
