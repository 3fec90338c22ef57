--- Finds an event's record by its number, in a log that stores batches. batch.h describes the bytes of a batch.

if state.tag ~= tag or not boundary then return redis.error_reply('OTHERLOG expected ' .. (state.tag or 'none')) end

-- Returns the first and last event number and the key of the batch that a stream entry refers to. An entry of the kind
-- `hole`, which marks a failover, is treated as a batch whose string is missing, because both mean a gap. Its
-- body, which names the last surviving event, is returned as `hole`.
local function describe(entry)
  if not entry then return nil end
  local first = firstNumber(entry)
  return {first = first, last = parts(entry[1]), key = batchKey(first), hole = entry[2][1] == 'hole' and entry[2][4]}
end

local function batchFrom(number) return describe(redis.call('XRANGE', log, digits(number), '+', 'COUNT', '1')[1]) end

-- Returns the batch that contains this number, or nil if the log has no such event.
local recent
local function batchOf(number)
  if not recent or number < recent.first or number > recent.last then recent = batchFrom(number) end
  return recent and recent.first <= number and recent or nil
end

local function bytesAt(key, offset, size)
  work = work + size
  return size > 0 and redis.call('GETRANGE', key, digits(offset), digits(offset + size - 1)) or ''
end

-- Returns the offset and size of a record, or nil if the batch is missing or damaged.
local function extentOf(batch, number)
  local offsets = bytesAt(batch.key, 8 + 4 * (number - batch.first), 8)
  work = work + channelWork
  if #offsets < 8 then return nil end
  local from, to = struct.unpack('<I4I4', offsets)
  if from > 0 and from <= to then return from, to - from end
end

-- Returns the channel names of the record at this offset, each followed by LF. An erased record has none.
local function namesAt(key, offset, size)
  local header = bytesAt(key, offset, math.min(size, 5))
  if #header < 5 then return '' end
  return bytesAt(key, offset + 5, math.min(struct.unpack('<I4', header, 2), size - 5))
end

local function eachName(names) return string.gmatch(names, '([^\n]+)\n') end
