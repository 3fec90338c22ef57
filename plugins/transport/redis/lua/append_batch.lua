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
--- Defining the libraries' functions costs Redis more than storing an event, so they are included only in the branches
--- that need them.
---
--#include lib/lease.lua
--#include lib/head.lua

if state.tag ~= tag or not boundary then return redis.error_reply('OTHERLOG expected ' .. (state.tag or 'none')) end

local nowMs, eventCount, firstKey = now(), tonumber(ARGV[4]), 8 + 3 * ARGV[7]
local hasRemovals, hasKeys = firstKey > 8, firstKey < #ARGV
local newKeys, keyNames = keyOf('keys', 'new'), {}
for i = 1, (#ARGV - firstKey + 1) / 2 do keyNames[i] = ARGV[firstKey + 2 * i - 2] end

-- Returns the values that a hash has for the batch's idempotency keys, or nil if it has none of them.
local function findKeys(hash)
  local values = redis.call('HMGET', hash, unpack(keyNames))
  for i = 1, #values do
    if values[i] then return values end
  end
end

local inNewKeys = hasKeys and findKeys(newKeys)
local inOldKeys = hasKeys and tonumber(state.keys_old or 0) > 0 and findKeys(keyOf('keys', 'old'))
local hasKeysOfEntries = hasKeys and nowMs < tonumber(string.match(state.batched, ' (%d+)'))
if inNewKeys or inOldKeys or hasKeysOfEntries or hasRemovals then
--#include lib/common.lua
--#include lib/batch.lua
--#include lib/admission.lua
end

local firstEvent, encoded = last + 1, ARGV[6]
last, bytes = last + eventCount, bytes + memoryOf(#encoded)
redis.call('SET', keyOf('batch', digits(firstEvent)), encoded)
redis.call('XADD', log, string.format('%d-%d', last, nowMs), 'batch', '', 'count', ARGV[4], 'size', digits(#encoded),
  'by', ARGV[5])
if hasKeys then
  local prefix, keys, size = struct.pack('<dd', firstEvent, nowMs), {unpack(ARGV, firstKey)}, state.keys_new or 0
  for i = 2, #keys, 2 do
    local value = prefix .. keys[i]
    keys[i], size = value, size + 80 + #value
  end
  state.keys_new = size
  redis.call('HSET', newKeys, unpack(keys))
  redis.call('HSET', head, 'last', digits(last), 'bytes', digits(bytes), 'keys_new', digits(size))
else
  redis.call('HSET', head, 'last', digits(last), 'bytes', digits(bytes))
end

local room = roomForEvents(tonumber(ARGV[3]))
if bytes <= room and not hasRemovals then return last end

--#include lib/common.lua
--#include lib/eviction.lua

-- Hides the channel's events from readers. Later, a node's Eraser erases the events that are in batches, and the poll
-- script erases those from before the switch to batches.
local function deleteChannel(channel, number)
  redis.call('ZADD', keyOf('deletions', ''), digits(number), channel)
  if retireList(channel, number) then redis.call('SADD', keyOf('retired', ''), channel) end
end

for at = 8, firstKey - 1, 3 do
  if string.find(ARGV[at + 2], 'd') then deleteChannel(ARGV[at + 1], firstEvent + ARGV[at]) end
end

-- Trim a little more than necessary, so that the next few calls do not have to trim.
if bytes > room then trim(maxWork / 4 + 8 * #encoded, 0, room - math.min(room / 128, 262144)) end
return last
