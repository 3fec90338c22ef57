--- Returns the log's status, creates the log if there is none, and evicts some of what exceeds its limits.
---
--- Arguments: format; the epoch and newest number that the node knows; the server's run ID; an epoch for a new log;
--- maximum age and size; how many of the newest events a starting node reads; whether the server has been a replica
--- since it started; after how many ms to sign the log again (see "Detect a failover") although nothing was stored; the
--- run IDs of servers that have handed over all their writes; whether to switch the log to batches; the format of a new
--- log; and a number after which the log must have a *hole*, or an empty string. A hole is an entry that makes readers
--- receive a gap.
---
--- The format of a new log is `batches`, `entries` or `default`. A node sends `default` if it has seen no log yet and
--- no option decides. That means batches, unless the metadata of a log without batches still exists, or the node's
--- ACL does not permit batches.
---
--- Redis::LogStatus describes the result.
---
--#include lib/lease.lua
--#include lib/head.lua
--#include lib/common.lua
--#include lib/eviction.lua

read('since', 'run', 'skipped', 'signed', 'own', 'oldest', 'older_node', 'keys_since')
local seen, run, new = tonumber(ARGV[3]), ARGV[4], ARGV[5]
local skipped, more, problem = state.skipped or '', false, ''
local function change(...) redis.call('HSET', head, ...) end

-- If Redis lacks memory, disk space or replicas, it rejects the first write, so a step runs completely or not at all.
local function try(step)
  local done, why = pcall(step)
  if done then return end
  problem = type(why) == 'table' and why.err or tostring(why)
  if not string.find(problem, '^OOM') then return end
  -- Run the step despite the memory limit: its writes are small, and a node needs them before it can delete anything.
  -- The HDEL permits them, because Redis checks the limit only until a script's first write, and never for HDEL.
  redis.call('HDEL', head, '')
  step()
end

-- Running nodes of older versions cannot read batches. After each read they check that the field `tag` starts with
-- their epoch, so the prefix makes them stop before the first batch.
local function switchToBatches(keysUntil)
  local batched = digits(last) .. ' ' .. digits(keysUntil)
  change('format', 3, 'tag', 'batches+' .. state.tag, 'batched', batched)
  state.batched, boundary = batched, last
end

-- An ACL that was written for a log without batches may lack the commands that only batches need.
local function mayUseBatches()
  local absent = keyPrefix .. new .. ':probe:'
  return pcall(redis.call, 'ZCARD', absent) and pcall(redis.call, 'GETRANGE', absent, 0, 0)
end

if not state.tag or (bytes > 0 and redis.call('EXISTS', log) == 0) then
  local has_batches = ARGV[13] == 'batches' or
    (ARGV[13] == 'default' and (boundary or not state.tag) and mayUseBatches())
  redis.call('DEL', log)
  redis.call('HDEL', head, 'batched', 'keys_new', 'keys_old', 'orphans')
  bytes, boundary, state = 0, nil, {tag = new, born = new, since = last, run = run}
  change('format', 1, 'tag', new, 'born', new, 'last', last, 'bytes', 0, 'lost', last, 'since', last, 'run', run)
  if has_batches then switchToBatches(0) end
end

-- Detect a failover. A master *signs* the log by writing its run ID, the epoch, the last number and the time to the
-- fields `own` and `signed`. Only `signed` is replicated, so the two differ on a promoted replica. A full sync copies
-- both fields, however, so the node also reports whether the server has been a replica.
local signer, signed_tag, signed_last, signed_at = string.match(state.signed or '', '^(%S*) (%S*) (%d+) (%d+)$')
local took_over = signer and (state.own ~= state.signed or (signer ~= run and ARGV[9] == '1'))
-- The node lists the servers that have handed over all their writes. If the last signer is one of them, no event was
-- lost, so the change of master is treated as a restart instead of a failover.
local handed_over = signer and signer ~= run and string.find(ARGV[11] or '', signer, 1, true)
if handed_over then took_over = false end
-- If a slot migration may have lost keys, treat it as a failover. Every node reports the same migration, so add a hole
-- only if the log has none after the reported number yet.
if tonumber(ARGV[14] or '') and state.tag == tag then
  took_over = took_over or tonumber(string.match(skipped, '%-(%d+) ') or -1) < tonumber(ARGV[14])
end
local function sign()
  local text = string.format('%s %s %d %d', run, state.tag, last, now())
  pcall(redis.set_repl, redis.REPL_AOF)  -- Redis-compatible servers may lack set_repl
  change('own', text)
  pcall(redis.set_repl, redis.REPL_ALL)
  change('signed', text)
end

-- Skips event numbers after a failover or restart: the server may lack the newest events, whose numbers must not be
-- reused. Another replica, or an earlier run of this server, may also have assigned numbers starting from the same
-- data. To skip those too, the range grows with the age of the last signature, faster than a log assigns numbers. A log
-- with batches assigns them faster, so its range is larger. The larger range also applies if the node expects a
-- log with batches, because this server may have missed the switch to batches.
local function skip(mark, least)
  local perMs, mostMs = 100, 30 * 24 * 3600 * 1000
  local age = signed_at and math.max(now() - signed_at, 0) or 0
  local scale = (boundary or ARGV[13] == 'batches') and 20 or 1
  local upto = last + scale * (least + perMs * math.min(age, mostMs))
  local ranges = string.sub(digits(last) .. mark .. digits(upto) .. ' ' .. skipped, 1, 1000)
  change('run', run, 'last', digits(upto), 'skipped', ranges)
  last, skipped = upto, ranges
end

try(function()
  if took_over and signed_tag == state.tag then
    -- The old master's last events are unknown. No version knows the event kind `hole`, so readers receive a gap.
    -- The hole names the last event that survived, unless a slot migration may have lost earlier ones.
    local hole = tonumber(ARGV[14] or '') and {'hole', ''} or {'hole', '', 'body', 'survivor:' .. digits(last)}
    skip('-', 10000000)  -- also covers numbers that the old master assigned after a restart
    add(now(), hole, 1, #hole)
    change('last', digits(last), 'bytes', digits(bytes))
  elseif state.run ~= run then
    local is_empty = tonumber(state.oldest or 0) == last + 1
    skip(':', 1000000)
    -- In an empty log, the skipped numbers would otherwise look like events that an operator has trimmed.
    if handed_over and is_empty then change('oldest', '0' .. digits(last + 1)) end
  end
end)

local first, missing = last - ARGV[8], seen > last
for from, mark, to in string.gmatch(skipped, '(%d+)([:-])(%d+) ') do
  local before, upto = tonumber(from), tonumber(to)
  missing = missing or (mark == ':' and before < seen and seen <= upto)
  if first < upto then first = first - (upto - before) end
end
try(function()
  if missing and state.tag == tag then
    change('tag', (boundary and 'batches+' or '') .. new, 'since', digits(last))
    state.tag, state.since = new, last
  end
  local same = not took_over and signer == run and signed_tag == state.tag and tonumber(signed_last) == last
  if not same or math.abs(now() - signed_at) >= tonumber(ARGV[10]) then sign() end
end)

-- Detect nodes of older versions, which do not announce themselves. This script writes `oldest` with a leading zero,
-- and each poll of an older version rewrites it without one. A missing zero therefore shows that an older node is
-- running. This detection does not work while Redis rejects writes, so the switch to batches also waits then.
local has_older_node = false
try(function()
  if boundary then return end
  if state.oldest and string.sub(state.oldest, 1, 1) ~= '0' then
    state.older_node = now()
    change('older_node', digits(state.older_node))
  end
  has_older_node = math.abs(now() - (state.older_node or 0)) < 10000
  if ARGV[12] ~= '1' or has_older_node or problem ~= '' then return end
  switchToBatches(last > 0 and now() + keyLifetime or 0)
end)

local oldest_time
try(function()
  local lost = lostNumber()
  if lost > tonumber(state.lost) then change('lost', digits(lost)) end
  local erased = erase(maxWork)
  if boundary then rotateKeys() end
  more = trim(maxWork, now() - ARGV[6], roomForEvents(tonumber(ARGV[7]))) or erased
  local oldest
  oldest, oldest_time = oldestNumber()
  read('oldest', 'lost')
  noteOrphans(oldest)
  if '0' .. digits(oldest) ~= state.oldest then change('oldest', '0' .. digits(oldest)) end
  if boundary then more = cleanUp(tonumber(state.lost), oldest) or more end
end)

-- Report only the ranges that restarts have skipped, because each failover is already marked by a `hole` event. Omit
-- ranges from before this epoch, because no client of this epoch has a number in them.
local after_restarts = {}
for from, to in string.gmatch(skipped, '(%d+):(%d+) ') do
  if tonumber(to) > tonumber(state.since) then
    table.insert(after_restarts, tonumber(from))
    table.insert(after_restarts, tonumber(to))
  end
end
return {state.tag, last, tonumber(redis.call('HGET', head, 'lost')), tonumber(state.since), math.max(first, 0),
  more and 1 or 0, bytes + keyBytes(), problem, after_restarts, state.born, state.batched or '',
  has_older_node and 1 or 0, boundary and redis.call('ZCARD', keyOf('deletions', '')) or 0,
  oldest_time and math.max(now() - oldest_time, 0) or 0}
