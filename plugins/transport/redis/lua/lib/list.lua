--- Merges several channels' lists of event numbers, for the scripts that read a log without batches.

if state.tag ~= tag then return redis.error_reply('OTHERLOG expected ' .. (state.tag or 'none')) end

-- Returns the index of the first number above `bound` in a sorted list.
local function search(list, bound)
  local low, high = 0, redis.call('LLEN', list)
  while low < high do
    local middle = math.floor((low + high) / 2)
    if tonumber(redis.call('LINDEX', list, middle)) > bound then high = middle else low = middle + 1 end
  end
  return low
end

-- Iterates over the event numbers of the channels from `ARGV[first]` on, and returns each number once. With `direction`
-- 1 they ascend from above `bound`, and with -1 they descend from `bound`.
local function listedNumbers(first, bound, direction)
  local chunk, cursors = 32, {}
  local function advance(cursor)
    if #cursor.ahead == 0 and cursor.index >= 0 then
      local other = math.max(cursor.index + direction * (chunk - 1), 0)
      cursor.ahead = redis.call('LRANGE', cursor.list, math.min(cursor.index, other), math.max(cursor.index, other))
      cursor.index = cursor.index + direction * chunk
    end
    local text = table.remove(cursor.ahead, direction > 0 and 1 or #cursor.ahead)
    cursor.number = text and tonumber(text)
  end
  for i = first, #ARGV do
    local list = keyOf('c', ARGV[i])
    local cursor = {list = list, ahead = {}, index = search(list, bound) + math.min(direction, 0)}
    advance(cursor)
    if cursor.number then cursors[#cursors + 1] = cursor end
  end
  return function()
    local nearest
    for _, cursor in ipairs(cursors) do
      local number = cursor.number
      if number and (not nearest or number * direction < nearest * direction) then nearest = number end
    end
    for _, cursor in ipairs(cursors) do
      if nearest and cursor.number == nearest then advance(cursor) end
    end
    return nearest
  end
end

-- How far to read beyond the last wanted number. A pack (several chunks of a run in one record) is stored under the
-- number of its last event, so a pack with a higher number may begin with wanted events.
local beyond = state.format == '1' and 0 or mostPieces - 1
