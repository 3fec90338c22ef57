--- Reads events from batches (see batch.h). Arguments: format, epoch, the numbers after which and up to which events
--- are wanted, the end of the reader's whole request or 0, and the flags `b` (read backward), `s` (scan all batches),
--- `h` (report deletions) and `l` (return an empty array instead of a large page). Without `s`, the wanted numbers
--- follow in reading order.
---
--- Returns the two ends of the range that was read, the newest evicted number, the number up to which a failover has
--- lost events, the items, and the deleted channels in them with the numbers of their deletions. An item is three
--- values: the last number, the count of a batch or 0 for one record, and the bytes. For a hole with a body, they are
--- its number, -1 and that body.
---
--#include lib/lease.lua
--#include lib/head.lua
--#include lib/common.lua
--#include lib/batch.lua

local after, upto, flags = tonumber(ARGV[3]), tonumber(ARGV[4]), ARGV[6]
local backward, only_small = string.find(flags, 'b'), string.find(flags, 'l')
local allowance, items = maxWork / 2, {}
local limit, missing = limitAtFailover(after, tonumber(ARGV[5]))
if limit < tonumber(ARGV[5]) then upto = math.min(upto, limit) end

local function addItem(number, count, text)
  local size = #items
  items[size + 1], items[size + 2], items[size + 3] = number, count, text
end

local function stopAt(first, final)
  if backward then after = math.max(after, first - 1) else upto = math.min(upto, final) end
end

local function batchUpTo(number)
  return batchOf(number) or describe(redis.call('XREVRANGE', log, digits(number), '-', 'COUNT', '1')[1])
end

local function scan()
  local batch
  if backward then batch = batchUpTo(upto) else batch = batchFrom(after + 1) end
  while batch and batch.last > after and batch.first <= upto do
    local text, count = redis.call('GET', batch.key) or '', batch.last - batch.first + 1
    if batch.hole then addItem(batch.last, -1, batch.hole) else addItem(batch.last, count, text) end
    -- A missing batch also counts as work, because the node creates an EventKind::Hole for each of its events.
    work = work + math.max(#text, 16 * count) + channelWork
    if work >= allowance then return stopAt(batch.first, batch.last) end
    if backward then batch = batchUpTo(batch.first - 1) else batch = batchFrom(batch.last + 1) end
  end
end

-- Reads the events whose numbers are listed in the arguments. Returns false if the page is too large for the flag `l`.
local function readListed()
  for i = 7, #ARGV do
    local number = tonumber(ARGV[i])
    local batch = number <= upto and batchOf(number)
    if batch and batch.hole then
      addItem(number, -1, batch.hole)
    elseif batch then
      local offset, size = extentOf(batch, number)
      if only_small and work + (size or 0) > 65536 then return false end
      local record = offset and bytesAt(batch.key, offset, size)
      -- Return an unreadable record as a batch with one event and no bytes, which the node decodes as a lost event.
      if record and #record == size then addItem(number, 0, record) else addItem(number, 1, '') end
      if work >= maxWork then
        stopAt(number, number)
        break
      end
    end
  end
  return true
end

local function deletedChannels()
  local deletions, seen, deleted = keyOf('deletions', ''), {}, {}
  if redis.call('ZCOUNT', deletions, '(' .. digits(after), '+inf') == 0 then return deleted end
  local function check(text, at)
    if #text < at + 4 then return end
    for name in eachName(string.sub(text, at + 5, at + 4 + struct.unpack('<I4', text, at + 1))) do
      local number = not seen[name] and redis.call('ZSCORE', deletions, name)
      if number then deleted[#deleted + 1] = {name, tonumber(number)} end
      seen[name] = true
    end
  end
  for i = 1, #items, 3 do
    local count, text = items[i + 1], items[i + 2]
    if count == 0 then check(text, 1) end
    for at = 9, math.min(5 + 4 * count, #text - 7), 4 do
      local from, to = struct.unpack('<I4I4', text, at)
      if from < to then check(text, from + 1) end
    end
  end
  return deleted
end

if string.find(flags, 's') then
  if only_small then return {} end
  scan()
elseif not readListed() then
  return {}
end
local deleted = #items > 0 and string.find(flags, 'h') and deletedChannels() or {}
return {after, upto, lostNumber(), missing and upto or 0, items, deleted}
