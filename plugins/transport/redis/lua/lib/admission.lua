--- The part of append_batch.lua that finds the events which must not be stored: duplicates, and those for which Redis
--- has no memory. If there are any, it ends the script with their indexes and reasons.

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

local function checkKeys(values)
  for key, known in ipairs(values) do
    if known then
      local first, time, index = struct.unpack('<ddI2', known)
      if nowMs - time < keyLifetime then
        noteDuplicate(key, first + index, function(content) return content == string.sub(known, 19) end)
      end
    end
  end
end

-- Finds idempotency keys from before the switch to batches, when each was stored as a separate Redis string.
local function findKeysOfEntries()
  local function hex(text) return (string.gsub(text, '.', function(c) return string.format('%02x', c:byte()) end)) end
  local prefix, keys = keyOf('key', ''), {}
  for i, name in ipairs(keyNames) do keys[i] = prefix .. string.format(string.rep('%02x', #name), name:byte(1, -1)) end
  for key, known in ipairs(redis.call('MGET', unpack(keys))) do
    local number, same = string.match(known or '', '^(%d+) (.*)$')
    if number then noteDuplicate(key, tonumber(number), function(content) return hex(content) == same end) end
  end
end

local function freesMemory(channel, flags)
  if not string.find(flags, 'm') then return false end
  if string.find(flags, 'e') then return true end
  if string.find(flags, 'd') and redis.call('EXISTS', keyOf('c', channel)) == 1 then return true end
  return redis.call('HEXISTS', keyPrefix .. 'values', channel) == 1
end

-- If Redis is out of memory, only events that free memory are accepted. The final HDEL deletes nothing, but lets the
-- script store them: Redis checks the memory limit only until a script's first write, and never for HDEL.
local function admitAtMemoryLimit()
  local probe = redis.pcall('HSET', head, 'last', digits(last))
  if type(probe) ~= 'table' or not string.find(probe.err, '^OOM') then return end
  local admitted = {}
  for at = 8, firstKey - 1, 3 do admitted[tonumber(ARGV[at])] = freesMemory(ARGV[at + 1], ARGV[at + 2]) end
  for index = 0, eventCount - 1 do
    if not admitted[index] then reasons[index] = reasons[index] or probe.err end
  end
  redis.call('HDEL', head, '')
end

if inNewKeys then checkKeys(inNewKeys) end
if inOldKeys then checkKeys(inOldKeys) end
if hasKeysOfEntries then findKeysOfEntries() end
if hasRemovals then admitAtMemoryLimit() end
if next(reasons) then
  local rejected = {}
  for index = 0, eventCount - 1 do
    if reasons[index] then rejected[#rejected + 1] = {index, reasons[index]} end
  end
  return rejected
end
