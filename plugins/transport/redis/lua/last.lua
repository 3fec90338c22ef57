--- Finds the last events that all readers of some channels receive. Arguments: format, epoch, the number up to which
--- events are counted, how many, channels. Returns the same as the page script, with the number before these events and
--- without events. If the search is unfinished, a fourth item says how many are still to be found up to that number.
---
--#include lib/lease.lua
--#include lib/common.lua
--#include lib/list.lua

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
