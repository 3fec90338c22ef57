--- Functions that remove events from the log in bounded steps. `allowance` limits the work of a step, in the units of
--- `work` in common.lua, which also defines the terms used here. Functions that work in steps return true if there may
--- be more to remove.

-- Expires the idempotency keys of batches, which are in the hashes `new` and `old`. When the new one has been in use
-- for a key's lifetime, all keys in the old one have expired.
local function rotateKeys()
  if keyBytes() == 0 or math.abs(now() - (state.keys_since or 0)) < keyLifetime then return end
  local new, old = keyOf('keys', 'new'), keyOf('keys', 'old')
  redis.call('UNLINK', old)
  if redis.call('EXISTS', new) == 1 then redis.call('RENAME', new, old) end
  state.keys_old, state.keys_new = state.keys_new or '0', '0'
  redis.call('HSET', head, 'keys_new', '0', 'keys_old', state.keys_old, 'keys_since', digits(now()))
end

-- Queues a deleted channel's list of event numbers for `erase`, because erasing many events takes several steps.
-- Returns false if the channel has no list.
local function retireList(channel, number)
  local list = keyOf('c', channel)
  if redis.call('EXISTS', list) == 0 then return false end
  redis.call('RENAME', list, keyOf('deleted', digits(number)))
  redis.call('RPUSH', keyOf('deleted', ''), digits(number))
  return true
end

-- Deletes the string of a batch or an index block, and subtracts its memory from the log's size. If the string is
-- already gone, `length` is used as its size.
local function dropString(key, length)
  local stored = redis.call('STRLEN', key)
  redis.call('DEL', key)
  bytes, work = math.max(bytes - memoryOf(stored > 0 and stored or length), 0), work + channelWork
end

local function dropBlock(name)
  if redis.call('ZREM', keyOf('blocks', ''), name) == 1 then return dropString(keyOf('block', name), 0) end
  redis.call('DEL', keyOf('block', name))
end

-- If an operator has trimmed the stream, the strings of the trimmed batches remain as *orphans*. This records where
-- they start, so that `cleanUp` deletes them.
local function noteOrphans(oldest)
  if boundary and tonumber(state.oldest or oldest) < oldest then redis.call('HSETNX', head, 'orphans', state.oldest) end
end

-- Returns the next number above `number` at which a series of consecutive batches can start: after the switch to
-- batches, or after a range of skipped numbers.
local function nextStart(number)
  local found = number <= boundary and boundary + 1 or math.huge
  for to in string.gmatch(redis.call('HGET', head, 'skipped') or '', '(%d+) ') do
    -- After a failover, the first number belongs to the entry `hole` that marks it, so try both possible starts.
    for start = to + 2, to + 1, -1 do
      if start > number then found = math.min(found, start) end
    end
  end
  return found
end

local function dropOrphans(oldest)
  local number, limit = tonumber(redis.call('HGET', head, 'orphans') or oldest), work + maxWork
  while number < oldest and work < limit do
    local key = batchKey(number)
    local count = redis.call('GETRANGE', key, '4', '7')
    if #count == 4 then dropString(key, 0) end
    number = #count == 4 and number + math.max(struct.unpack('<I4', count), 1) or nextStart(number)
  end
  if number >= oldest then
    redis.call('HDEL', head, 'orphans')
    return false
  end
  redis.call('HSET', head, 'orphans', digits(number))
  return true
end

-- Removes the index blocks, deletion records and orphaned batches of evicted events, in a log with batches.
local function cleanUp(lost, oldest)
  local before, most = bytes, 256
  local blocks = redis.call('ZRANGEBYSCORE', keyOf('blocks', ''), '-inf', digits(lost), 'LIMIT', 0, most)
  for _, name in ipairs(blocks) do dropBlock(name) end
  redis.call('ZREMRANGEBYSCORE', keyOf('deletions', ''), '-inf', digits(lost))
  if oldest > boundary then redis.call('UNLINK', keyOf('retired', '')) end
  local more = dropOrphans(oldest)
  if bytes ~= before then redis.call('HSET', head, 'bytes', digits(bytes)) end
  return more or #blocks == most
end

-- Removes the numbers up to `upto` from the channels' lists. `counts` has the maximum count to remove for each channel.
local function trimLists(counts, upto)
  for channel, count in pairs(counts) do
    local list, gone = keyOf('c', channel), 0
    for _, number in ipairs(redis.call('LRANGE', list, 0, count - 1)) do
      if tonumber(number) <= upto then gone = gone + 1 end
    end
    if gone > 0 then
      redis.call('LPOP', list, gone)
      if redis.call('EXISTS', list) == 0 then bytes = bytes - listSize end
    end
  end
end

-- Removes the oldest events: those from before the time `oldest`, and more while the log is larger than `largest`.
local function trim(allowance, oldest, largest)
  local limit, counts, upto, left, more = work + allowance, {}, nil, last + 1, false
  for number, record, size in records(0, '+') do
    local _, time = parts(record[1])
    local is_due = bytes > largest or time < oldest
    if not is_due or (upto and work - size >= limit) then
      left, more = firstNumber(record), is_due
      break
    end
    if not upto then
      read('oldest')
      noteOrphans(firstNumber(record))
    end
    upto = number
    if record[2][1] == 'batch' then
      dropString(batchKey(firstNumber(record)), tonumber(record[2][6]))
    else
      bytes = bytes - size
      channelsOf(record[2], 1, function(name) counts[name], work = (counts[name] or 0) + 1, work + channelWork end)
    end
  end
  if not upto then return false end
  redis.call('XTRIM', log, 'MINID', digits(upto + 1))
  trimLists(counts, upto)
  -- Keep the leading zero of `oldest`, but never add one: poll.lua detects nodes of older versions by its absence.
  local zero = string.match(state.oldest or '', '^0') or ''
  redis.call('HSET', head, 'lost', digits(upto), 'bytes', digits(bytes), 'oldest', zero .. digits(left))
  return more
end

-- Removes events of deleted channels. An event with several channels is removed once all of them are deleted.
local function erase(allowance)
  local limit, queue = work + allowance, keyOf('deleted', '')
  local deletion = redis.call('LINDEX', queue, '0')
  if not deletion then return false end
  while deletion and work < limit do
    local number = tonumber(redis.call('LPOP', keyOf('deleted', deletion)) or 0)
    work = work + channelWork
    if number == 0 then
      redis.call('LPOP', queue)
      bytes, deletion = bytes - listSize, redis.call('LINDEX', queue, '0')
    else
      local record, size = recordAt(number)
      if record and (record[2][3] ~= 'also' or #remainingChannels(record, number) == 0) then
        redis.call('XDEL', log, record[1])
        bytes = bytes - size
      end
    end
  end
  redis.call('HSET', head, 'bytes', digits(bytes))
  return true
end
