--- Stores events. Arguments: format, epoch, maximum size of the log; then for each event the count of its strings, the
--- name and content of its idempotency key, and the strings, which are alternating field names and values. Returns one
--- number per event: its event number if it was stored, the negated number of the original if it is a duplicate, or 0
--- if its key was already used for different content.
--- If Redis is out of memory and only some of the events are stored, each other event has the error text instead.
---
--#include lib/lease.lua
--#include lib/head.lua
--#include lib/common.lua
--#include lib/eviction.lua

if state.tag ~= tag then return redis.error_reply('OTHERLOG expected ' .. (state.tag or 'none')) end
if boundary then return redis.error_reply('OTHERLOG the log has switched to batches') end
local time, largest, numbers, at = now(), tonumber(ARGV[3]), {}, 4

-- Whether the event at `ARGV[from]` deletes an existing channel or removes a saved value. Events from input plugins,
-- which have the field `key`, are excluded: they must not overtake an earlier event that the input will retry.
local removalStart = '^event: sse%-cluster%-removed\n'
local function freesMemory(from)
  local kind, channel, body = ARGV[from + 3], ARGV[from + 4], from + 2 + ARGV[from]
  if kind == 'delete' then
    if redis.call('EXISTS', keyOf('c', channel)) == 1 then return true end
  elseif kind ~= 'event' or not string.find(ARGV[body], removalStart) or ARGV[body - 5] == 'key' then
    return false
  end
  return redis.call('HEXISTS', keyPrefix .. 'values', channel) == 1
end

-- Returns the error text if Redis is out of memory and some of the events would free memory. In that case it also runs
-- an HDEL that deletes nothing, which lets the script store those events: Redis checks the memory limit only until a
-- script's first write, and never for HDEL.
local function admitAtMemoryLimit()
  local from = at
  while from < #ARGV and not freesMemory(from) do from = from + 3 + ARGV[from] end
  if from >= #ARGV then return nil end
  local probe = redis.pcall('HSET', head, 'last', digits(last))
  if type(probe) ~= 'table' or not string.find(probe.err, '^OOM') then return nil end
  redis.call('HDEL', head, '')
  return probe.err
end

local plainKeyContent = 16  -- hexadecimal digits
local no_memory, rejected = admitAtMemoryLimit(), {}
while at < #ARGV do
  local count, name, content = tonumber(ARGV[at]), ARGV[at + 1], ARGV[at + 2]
  local known = name ~= '' and redis.call('GET', keyOf('key', name))
  local number, same = string.match(known or '', '^(%d+) (.*)$')
  -- A retry counts as a duplicate even if its event has been deleted, so that the event does not come back. A deleted
  -- run mark is stored again, because its run may start over. Marks are recognized by their longer `content`.
  if number and (#content <= plainKeyContent or redis.call('XRANGE', log, number, number)[1]) then
    numbers[#numbers + 1] = same == content and -number or 0
  elseif no_memory and (rejected[ARGV[at + 4]] or not freesMemory(at)) then
    numbers[#numbers + 1], rejected[ARGV[at + 4]] = no_memory, true
  else
    if ARGV[at + 3] == 'delete' then retireList(ARGV[at + 4], last + 1) end
    if ARGV[at + 3] == 'pack' and state.format == '1' then
      state.format = '2'
      -- Running nodes of older versions cannot read packs. They check the epoch in the field `tag` after each read, so
      -- this suffix makes them stop before the pack.
      redis.call('HSET', head, 'format', state.format, 'tag', tag .. '+packs')
    end
    add(time, ARGV, at + 3, at + 2 + count)
    numbers[#numbers + 1] = last
    if name ~= '' then redis.call('SET', keyOf('key', name), last .. ' ' .. content, 'PX', keyLifetime) end
  end
  at = at + 3 + count
end
redis.call('HSET', head, 'last', digits(last), 'bytes', digits(bytes))
if bytes > largest then trim(2 * work + 16 * channelWork, 0, largest) end
return numbers
