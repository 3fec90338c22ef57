--- Finds where the newest N events of some channels begin, counting only events that all their readers receive.
--- Arguments: format, epoch, the number up to which events are counted, N, channels. The reply has the shape of
--- page.lua's: the number before the oldest of these events, 0, and an empty array. If the search is unfinished, the
--- first item is the number at which to continue, and a fourth item says how many events are still to be found.
---
--#include lib/lease.lua
--#include lib/head.lua
--#include lib/common.lua
--#include lib/list.lua

local upto, count = tonumber(ARGV[3]), tonumber(ARGV[4])

-- A request for the last event of all channels ('\1') with `upto` beyond the newest event only asks where the log ends,
-- so an event of any kind counts.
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
  if record and counted[record[2][1]] and record[2][#record[2]] ~= '' then  -- the last field is the body
    if final - first + 1 >= count then return {final - count, 0, {}} end
    count = count - (final - first + 1)
  end
  work = work + channelWork
  if work >= maxWork then return {first - 1, 0, {}, count} end
end
return {0, 0, {}}
