--- The start of every script that uses the log. `state` has the fields of the hash `head`, which
--- docs/internals/redis-format.md describes. The arguments `format` and `tag` are the newest storage format that the
--- node supports, and the epoch that it follows.
---
--- Every call of a script allocates all functions that it defines, so this file has only those that each publish needs.

local log, head = KEYS[1], KEYS[2]
local format, tag = tonumber(ARGV[1]), ARGV[2]
local fields = redis.call('HMGET', head, 'format', 'tag', 'born', 'last', 'bytes', 'batched', 'keys_new', 'keys_old')
local last, bytes = tonumber(fields[4] or 0), tonumber(fields[5] or 0)
local state = {
  format = fields[1], tag = fields[2], born = fields[3], batched = fields[6], keys_new = fields[7], keys_old = fields[8]
}
state.tag = state.tag and (string.match(state.tag, '^batches%+(.*)') or string.match(state.tag, '^[^+]*'))
if state.format and tonumber(state.format) > format then return redis.error_reply('NEWER format ' .. state.format) end

-- Events with higher numbers are stored in batches. It is nil in a log without batches.
local boundary = state.batched and tonumber(string.match(state.batched, '^%d+')) or nil
local keyLifetime = 120000

-- Returns the name of an auxiliary key. It includes the log's first epoch, so keys left by an earlier log never match.
local keyPrefix = string.sub(log, 1, -4)
local function keyOf(kind, name) return keyPrefix .. state.born .. ':' .. kind .. ':' .. name end

-- Formats an integer as a command argument. Redis would format it as a float, which costs more than the command.
local function digits(number) return string.format('%d', number) end

local function now()
  local time = redis.call('TIME')
  return time[1] * 1000 + math.floor(time[2] / 1000)
end

-- Estimates the memory of a Redis string of `length` bytes that holds a batch of events or a block of the channel
-- index. It includes the key, and the entry that refers to it in the log's stream or in the sorted set `blocks`.
local function memoryOf(length) return 160 + length + math.floor(length / 8) end

local function keyBytes() return (state.keys_new or 0) + (state.keys_old or 0) end

-- Returns how much of the size limit `largest` is left for events. Idempotency keys count toward the limit, but cannot
-- be evicted early. They are charged at most half of the limit, so that they never displace all events.
local function roomForEvents(largest) return largest - math.min(keyBytes(), largest / 2) end
