--- Functions that read and add the records of the log. They depend on head.lua.
---
--- A *record* is an entry of the Redis stream `log`, and its *texts* are its alternating field names and values. A
--- channel's *list* is a Redis list of its event numbers. batch.h describes *batches*.

-- Reads further fields of `head` into `state`.
local function read(...)
  for i, value in ipairs(redis.call('HMGET', head, ...)) do state[select(i, ...)] = value end
end

local function batchKey(first) return keyOf('batch', digits(first)) end

-- Splits a stream ID into the event's number and time.
local function parts(id)
  local dash = string.find(id, '-', 1, true)
  return tonumber(string.sub(id, 1, dash - 1)), tonumber(string.sub(id, dash + 1))
end

-- Memory estimates in bytes: `listSize` for a channel's list, and `sizeOf` for an event and its entry in that list.
local listSize = 180
local function sizeOf(texts, from, to)
  local size = 20
  for i = from, to do size = size + #texts[i] end
  return size
end

-- The maximum number of chunks in a *pack*, which is one record that holds several chunks of a run.
local mostPieces = 256

-- Returns how many event numbers a record covers. A pack or a batch is stored under the number of its last event.
local function countOf(texts, from)
  return (texts[from] == 'pack' or texts[from] == 'batch') and tonumber(texts[from + 3]) or 1
end
local function firstNumber(record) return parts(record[1]) - countOf(record[2], 1) + 1 end

-- Returns the number and time of the oldest event. For an empty log, it returns the next number.
local function oldestNumber()
  local event = redis.call('XRANGE', log, '-', '+', 'COUNT', 1)[1]
  if not event then return last + 1 end
  return firstNumber(event), select(2, parts(event[1]))
end

-- Returns the newest evicted number. If the log starts later than `head` records, it was trimmed externally.
local function lostNumber()
  read('lost', 'oldest')
  local lost, left, oldest = tonumber(state.lost or 0), tonumber(state.oldest or 0), oldestNumber()
  return lost < left and left < oldest and oldest - 1 or lost
end

-- Returns where a page from `after` to `upto` must end, and true if its events were lost. If `upto` is among the
-- numbers that a failover has skipped, the node received that event from the old master. The node may still lack the
-- events just before it, which this server does not have either.
local function limitAtFailover(after, upto)
  read('skipped')
  for from, to in string.gmatch(state.skipped or '', '(%d+)-(%d+) ') do
    if upto > tonumber(from) and upto < tonumber(to) then
      if after < tonumber(from) then upto = tonumber(from) else return upto, true end
    end
  end
  return upto, false
end

-- Calls `each` for every channel of an event. If there are several, the second field, `also`, lists all but the first.
local function channelsOf(texts, from, each)
  each(texts[from + 1])
  if texts[from + 2] ~= 'also' then return end
  for name in string.gmatch(texts[from + 3], '([^\n]+)\n') do each(name) end
end

-- Redis serves nobody else while a script runs, so each script stops after `maxWork`, which takes a few milliseconds.
-- A unit of work is one byte that is copied into Lua. Looking at a channel's list counts as `channelWork`.
local work, maxWork, channelWork = 0, 524288, 1024

-- Iterates over the records after number `after` and up to the ID `upto`. Returns number, record and size.
-- A record's size is unknown until it has been read, so only a few are read ahead, and none after a large one.
local function records(after, upto)
  local batch, at, step = {}, 0, 1
  return function()
    at = at + 1
    if not batch[at] then batch, at = redis.call('XRANGE', log, digits(after + 1), upto, 'COUNT', step), 1 end
    local record = batch[at]
    if not record then return nil end
    local size = sizeOf(record[2], 1, #record[2])
    after, step, work = parts(record[1]), size < 4096 and '4' or '1', work + size
    return after, record, size
  end
end

-- Returns the record with this number and its size, or nil.
local function recordAt(number)
  local record = redis.call('XRANGE', log, digits(number), digits(number))[1]
  local size = record and sizeOf(record[2], 1, #record[2]) or 0
  work = work + size
  return record, size
end

-- Returns the channels of a record that have not been deleted since it was stored. Each channel has a list of its event
-- numbers, and a deletion starts a new list. So the record is deleted in a channel whose list begins with a higher
-- number. A deletion in a batch starts no list, and adds the channel to the set `retired` instead.
local listStarts = {}
local function remainingChannels(record, number)
  local names = {}
  channelsOf(record[2], 1, function(name)
    if not listStarts[name] then
      listStarts[name], work = tonumber(redis.call('LINDEX', keyOf('c', name), '0') or 0), work + channelWork
      if boundary and redis.call('SISMEMBER', keyOf('retired', ''), name) == 1 then listStarts[name] = math.huge end
    end
    if listStarts[name] <= number then names[#names + 1] = name end
  end)
  return names
end

-- Stores an event whose field names and values are `texts[from]` to `texts[to]`.
local function add(time, texts, from, to)
  last = last + countOf(texts, from)
  redis.call('XADD', log, string.format('%d-%d', last, time), unpack(texts, from, to))
  channelsOf(texts, from, function(name)
    if redis.call('RPUSH', keyOf('c', name), digits(last)) == 1 then bytes = bytes + listSize end
    work = work + channelWork
  end)
  local size = sizeOf(texts, from, to)
  bytes, work = bytes + size, work + size
end
