#pragma once

namespace sse::redis {

/// Lua functions that remove events from the log in bounded steps. They follow the common part in scripts.cc, which
/// defines the units of `allowance`. Both return true if there may be more to remove.
inline constexpr const char* kEvictionScript = R"lua(
-- Removes the numbers up to `upto` from the channels' lists. `counts` has the most that each list can have of them.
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
    upto, bytes = number, bytes - size
    channelsOf(record[2], 1, function(name) counts[name], work = (counts[name] or 0) + 1, work + channelWork end)
  end
  if not upto then return false end
  redis.call('XTRIM', log, 'MINID', digits(upto + 1))
  trimLists(counts, upto)
  redis.call('HSET', head, 'lost', digits(upto), 'bytes', digits(bytes), 'oldest', digits(left))
  return more
end

-- Removes events of deleted channels. An event with several channels is removed with the last of them.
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
)lua";

}  // namespace sse::redis
