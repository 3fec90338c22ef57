#pragma once

/// The Lua scripts that read the log for clients. They follow the common part in scripts.cc.
namespace sse::redis {

/// The part that both scripts share: it merges the lists of several channels.
inline constexpr const char* kListScript = R"lua(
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

-- A pack has the number of its last event, so one with a number this much higher may begin with wanted events.
local beyond = state.format == '1' and 0 or mostPieces - 1
)lua";

/// Reads a page of older events, without those of deleted channels. Arguments: format, epoch, the number after which
/// and the number up to which events are wanted, maximum count, whether only a small page is wanted, channels. Returns
/// the number up to which the page is complete, the newest evicted number, and the events. Returns an empty array if
/// the page is not small. The first and the last pack may have more events than were wanted.
inline constexpr const char* kPageScript = R"lua(
local after, upto, most, only_small = tonumber(ARGV[3]), tonumber(ARGV[4]), tonumber(ARGV[5]), ARGV[6] == '1'
local lost, scans_all = nil, false
for i = 7, #ARGV do scans_all = scans_all or ARGV[i] == '\1' end

-- Many small pages are requested at once. After one has met a large record, the others do not read it as well.
local large_seen = keyOf('large', '')
if only_small and redis.call('EXISTS', large_seen) == 1 then return {} end

read('lost')
local limit, missing = limitAtFailover(after, upto)
upto, lost = limit, missing and limit or nil
-- The read script continues from there.
if boundary then upto = math.min(upto, math.max(boundary, after)) end

local function listedRecords()
  local nextNumber = listedNumbers(7, after, 1)
  return function()
    local number = nextNumber()
    if number and number <= upto + beyond then return number, recordAt(number) end
  end
end

-- Removes deleted channels from a record. Returns false if none is left.
local function removeDeleted(record, number)
  local texts = record[2]
  if not scans_all and texts[3] ~= 'also' then return true end
  local names = remainingChannels(record, number)
  if #names == 0 then return false end
  if texts[3] == 'also' then
    texts[2] = table.remove(names, 1)
    texts[4] = #names > 0 and table.concat(names, '\n') .. '\n' or ''
  end
  return true
end

-- Checking whether an operator has trimmed the log reads the oldest record, so it is done only if events are missing.
local is_complete = not scans_all and #ARGV >= 7
local events, count, total = {}, 0, 0
for number, record, size in scans_all and records(after, digits(upto + beyond)) or listedRecords() do
  if record and firstNumber(record) > upto then break end
  if scans_all and count == 0 then is_complete = firstNumber(record) <= after + 1 end
  is_complete = is_complete and record ~= nil
  count, total = count + (record and countOf(record[2], 1) or 1), total + size
  if only_small and size > 65536 then redis.pcall('PSETEX', large_seen, 20, '') end
  if only_small and (not record or #events == 64 or total > 16384) then return {} end
  if record and removeDeleted(record, number) then events[#events + 1] = record end
  if count >= most or work >= maxWork then upto = math.min(upto, number) end
  if number >= upto then break end
end
return {upto, lost or (is_complete and tonumber(state.lost or 0) or lostNumber()), events}
)lua";

/// Finds the last events that all readers of some channels receive. Arguments: format, epoch, the number up to which
/// events are counted, how many, channels. Returns the same as the page script, with the number before these events and
/// without events. If the search is unfinished, a fourth item says how many are still to be found up to that number.
inline constexpr const char* kLastScript = R"lua(
local upto, count = tonumber(ARGV[3]), tonumber(ARGV[4])

-- A request for the last event of all channels, beyond the end, is a request for the end of the log: any event counts.
local newest = count == 1 and ARGV[6] == '\1' and redis.call('XREVRANGE', log, '+', '-', 'COUNT', 1)[1]
if newest and parts(newest[1]) < upto then return {parts(newest[1]) - 1, 0, {}} end

local top = upto
if beyond > 0 then
  local number, record = records(upto, digits(upto + beyond))()
  if number and firstNumber(record) <= upto then top = number end
end

local counted = {event = true, broadcast = true, several = true, pack = true}
for number in listedNumbers(5, top, -1) do
  local record = recordAt(number)
  local first, final = record and firstNumber(record) or number, math.min(number, upto)
  if record and counted[record[2][1]] and record[2][#record[2]] ~= '' then  -- the last text is the body
    if final - first + 1 >= count then return {final - count, 0, {}} end
    count = count - (final - first + 1)
  end
  work = work + channelWork
  if work >= maxWork then return {first - 1, 0, {}, count} end
end
return {0, 0, {}}
)lua";

}  // namespace sse::redis
