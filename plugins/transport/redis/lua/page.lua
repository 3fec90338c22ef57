--- Reads a page of older events, without those of deleted channels. Arguments: format, epoch, the number after which
--- and the number up to which events are wanted, maximum count, whether only a small page is wanted, channels. Returns
--- the number up to which the page is complete, the newest evicted number, and the events. Returns an empty array if a
--- small page was wanted and this one is too large. The first and the last record may include events outside the range
--- if they hold several chunks of a run.
---
--#include lib/lease.lua
--#include lib/head.lua
--#include lib/common.lua
--#include lib/list.lua

local after, upto, most, only_small = tonumber(ARGV[3]), tonumber(ARGV[4]), tonumber(ARGV[5]), ARGV[6] == '1'
local scans_all = false
for i = 7, #ARGV do scans_all = scans_all or ARGV[i] == '\1' end

-- Many small pages are requested at once. The first to read a large record sets this short-lived key. The others then
-- return "not small" immediately, instead of each reading that record.
local large_seen = keyOf('large', '')
if only_small and redis.call('EXISTS', large_seen) == 1 then return {} end

read('lost')
local limit, missing = limitAtFailover(after, upto)
local lost = missing and limit or nil
upto = limit
-- Events after the number `boundary` are in batches, which read.lua handles.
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
