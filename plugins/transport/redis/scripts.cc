#include "transport/redis/scripts.h"

#include <string>

#include "transport/redis/batch_scripts.h"
#include "transport/redis/eviction_script.h"
#include "transport/redis/read_scripts.h"

namespace sse::redis {
namespace {

constexpr const char* kAllowOom = "#!lua flags=allow-oom";

/// In a Redis Cluster, the last argument is the end of the session's lease, in ms by the server's clock.
constexpr const char* kLeaseScript = R"lua(
if KEYS[3] then
  local time = redis.call('TIME')
  if time[1] * 1000 + time[2] / 1000 > tonumber(table.remove(ARGV)) then
    return redis.error_reply('TRYAGAIN the command arrived late, and the hash slot may have been migrated since')
  end
end
)lua";

constexpr const char* kCommandScript = "return redis.call(unpack(ARGV))";

/// What the scripts that use the log begin with. `state` has the fields of the hash `head`, which README.md describes.
constexpr const char* kCommonScript = R"lua(
local log, head = KEYS[1], KEYS[2]
local format, tag = tonumber(ARGV[1]), ARGV[2]
local state = {}
local function read(...)
  for i, value in ipairs(redis.call('HMGET', head, ...)) do state[select(i, ...)] = value end
end
read('format', 'tag', 'born', 'last', 'bytes', 'batched', 'keys_new', 'keys_old')
state.tag = state.tag and (string.match(state.tag, '^batches%+(.*)') or string.match(state.tag, '^[^+]*'))
local last, bytes = tonumber(state.last or 0), tonumber(state.bytes or 0)
if state.format and tonumber(state.format) > format then return redis.error_reply('NEWER format ' .. state.format) end

-- Events with higher numbers are stored in batches. It is nil in a log without batches.
local boundary = state.batched and tonumber(string.match(state.batched, '^%d+')) or nil
local keyLifetime = 120000

-- Keys beside log and head. What an earlier log may have left has other names.
local function keyOf(kind, name) return string.sub(log, 1, -4) .. state.born .. ':' .. kind .. ':' .. name end

-- As a command takes a number: Redis would write it as a fraction first, which costs more than the command.
local function digits(number) return string.format('%d', number) end

local function batchKey(first) return keyOf('batch', digits(first)) end

local function now()
  local time = redis.call('TIME')
  return time[1] * 1000 + math.floor(time[2] / 1000)
end

-- Number and time of an event.
local function parts(id)
  local dash = string.find(id, '-', 1, true)
  return tonumber(string.sub(id, 1, dash - 1)), tonumber(string.sub(id, dash + 1))
end

-- Memory, about: of a channel's list, and of an event with its texts and its place in that list.
local listSize = 180
local function sizeOf(texts, from, to)
  local size = 20
  for i = from, to do size = size + #texts[i] end
  return size
end

-- The same for a batch or a block of this length, with its key and its stream entry or index entry.
local function memoryOf(length) return 160 + length + math.floor(length / 8) end

-- How many numbers a record takes. A pack or a batch has the number of its last event.
local mostPieces = 256
local function countOf(texts, from)
  return (texts[from] == 'pack' or texts[from] == 'batch') and tonumber(texts[from + 3]) or 1
end
local function firstNumber(record) return parts(record[1]) - countOf(record[2], 1) + 1 end

-- Returns the number and time of the oldest event. For an empty log, it returns the next number.
local function oldestNumber()
  local event = redis.call('XRANGE', log, '-', '+', 'COUNT', 1)[1]
  if not event then return last + 1 end
  return firstNumber(event), select(2, parts(event[1]))
end

-- The newest number that was dropped. If the oldest event is not the one that was left, somebody else has trimmed.
local function lostNumber()
  read('lost', 'oldest')
  local lost, left, oldest = tonumber(state.lost or 0), tonumber(state.oldest or 0), oldestNumber()
  return lost < left and left < oldest and oldest - 1 or lost
end

-- A node that lived through a failover may have the last events of the old master, but not those before them. Returns
-- where a page from `after` to `upto` must end, and true if its events were lost.
local function limitAtFailover(after, upto)
  read('skipped')
  for from, to in string.gmatch(state.skipped or '', '(%d+)-(%d+) ') do
    if upto > tonumber(from) and upto < tonumber(to) then
      if after < tonumber(from) then upto = tonumber(from) else return upto, true end
    end
  end
  return upto, false
end

-- Calls `each` for every channel of an event: `also` follows at once, and has those besides the first.
local function channelsOf(texts, from, each)
  each(texts[from + 1])
  if texts[from + 2] ~= 'also' then return end
  for name in string.gmatch(texts[from + 3], '([^\n]+)\n') do each(name) end
end

-- Redis serves nobody else while a script runs, so each script stops after `maxWork`, which takes a few milliseconds.
-- A unit of work is one byte that is copied into Lua. Looking at a channel's list counts as `channelWork`.
local work, maxWork, channelWork = 0, 524288, 1024

-- Iterates over the records after number `after` and up to the ID `upto`. Returns number, record and size.
-- A record's size is unknown until it has been read, so only a few are read ahead, and none after a large one.
local function records(after, upto)
  local batch, at, step = {}, 0, 1
  return function()
    at = at + 1
    if not batch[at] then batch, at = redis.call('XRANGE', log, digits(after + 1), upto, 'COUNT', step), 1 end
    local record = batch[at]
    if not record then return nil end
    local size = sizeOf(record[2], 1, #record[2])
    after, step, work = parts(record[1]), size < 4096 and '4' or '1', work + size
    return after, record, size
  end
end

-- Returns the record with this number and its size, or nil.
local function recordAt(number)
  local record = redis.call('XRANGE', log, digits(number), digits(number))[1]
  local size = record and sizeOf(record[2], 1, #record[2]) or 0
  work = work + size
  return record, size
end

-- Returns the channels of a record that have not been deleted since it was stored. A deletion starts a new list for its
-- channel, so the record is deleted there if that list begins with a higher number. A deletion in a batch
-- starts no list, and adds the channel to the set `retired` instead.
local listStarts = {}
local function remainingChannels(record, number)
  local names = {}
  channelsOf(record[2], 1, function(name)
    if not listStarts[name] then
      listStarts[name], work = tonumber(redis.call('LINDEX', keyOf('c', name), '0') or 0), work + channelWork
      if boundary and redis.call('SISMEMBER', keyOf('retired', ''), name) == 1 then listStarts[name] = math.huge end
    end
    if listStarts[name] <= number then names[#names + 1] = name end
  end)
  return names
end

-- Stores an event, whose texts are `texts[from]` to `texts[to]`.
local function add(time, texts, from, to)
  last = last + countOf(texts, from)
  redis.call('XADD', log, string.format('%d-%d', last, time), unpack(texts, from, to))
  channelsOf(texts, from, function(name)
    if redis.call('RPUSH', keyOf('c', name), digits(last)) == 1 then bytes = bytes + listSize end
    work = work + channelWork
  end)
  local size = sizeOf(texts, from, to)
  bytes, work = bytes + size, work + size
end
)lua";

/// Stores events. Arguments: format, tag, greatest size of the log; then for each event the number of its texts, name
/// and content of its Idempotency-Key, and its texts: names and values in turn. Answers with a number for each event:
/// its own, that of the first event with the same key as a negative one, or 0 if that event has another content.
/// If Redis is out of memory and only some of the events are stored, each other event has the error text instead.
constexpr const char* kAppendScript = R"lua(
if state.tag ~= tag then return redis.error_reply('OTHERLOG expected ' .. (state.tag or 'none')) end
if boundary then return redis.error_reply('OTHERLOG the log has switched to batches') end
local time, largest, numbers, at = now(), tonumber(ARGV[3]), {}, 4

-- Whether the event at `ARGV[from]` deletes an existing channel or removes a saved value. Events of inputs, which have
-- the field `key`, do not count: they must not overtake an earlier event that the input will retry.
local removalStart = '^event: sse%-cluster%-removed\n'
local function freesMemory(from)
  local kind, channel, body = ARGV[from + 3], ARGV[from + 4], from + 2 + ARGV[from]
  if kind == 'delete' then
    if redis.call('EXISTS', keyOf('c', channel)) == 1 then return true end
  elseif kind ~= 'event' or not string.find(ARGV[body], removalStart) or ARGV[body - 5] == 'key' then
    return false
  end
  return redis.call('HEXISTS', string.sub(log, 1, -4) .. 'values', channel) == 1
end

-- Returns the error text if Redis is out of memory and some of the events would free memory. The script can then write
-- all the same, because Redis checks the limit only until a script's first write, and never for HDEL.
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
  -- A retry must not bring back an event that was deleted since. Only a mark, which is longer than a plain key, applies
  -- again, because its run may start over.
  if number and (#content <= plainKeyContent or redis.call('XRANGE', log, number, number)[1]) then
    numbers[#numbers + 1] = same == content and -number or 0
  elseif no_memory and (rejected[ARGV[at + 4]] or not freesMemory(at)) then
    numbers[#numbers + 1], rejected[ARGV[at + 4]] = no_memory, true
  else
    if ARGV[at + 3] == 'delete' then retireList(ARGV[at + 4], last + 1) end
    if ARGV[at + 3] == 'pack' and state.format == '1' then
      state.format = '2'
      -- Running nodes of older versions compare the tag behind each read, so they stop before this pack.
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
)lua";

/// Returns the log's status, creates the log if there is none, and evicts some of what exceeds its limits.
///
/// Arguments: format; the epoch and newest number that the node knows; the server's run ID; an epoch for a new log;
/// maximum age and size; how many of the newest events a starting node reads; whether the server has been a replica in
/// this run; after how many ms to sign again although nothing was stored; the run IDs of servers that have handed over
/// all their writes; whether to switch the log to batches; whether a new log starts with batches; and a number after
/// which the log must have a hole, or an empty string.
///
/// Redis::LogStatus describes the result.
constexpr const char* kPollScript = R"lua(
read('since', 'run', 'skipped', 'signed', 'own', 'oldest', 'older_node', 'keys_since')
local seen, run, new = tonumber(ARGV[3]), ARGV[4], ARGV[5]
local skipped, more, problem = state.skipped or '', false, ''
local function change(...) redis.call('HSET', head, ...) end

-- Without memory, disk or replicas Redis refuses the first of some writes, so a step is done whole or not at all.
local function try(step)
  local done, why = pcall(step)
  if done then return end
  problem = type(why) == 'table' and why.err or tostring(why)
  if not string.find(problem, '^OOM') then return end
  -- These writes are small, and a node needs them before it can delete anything. Redis checks the memory limit only
  -- until a script's first write, and never for HDEL.
  redis.call('HDEL', head, '')
  step()
end

-- Running nodes of older versions check the start of the tag after each read, so they stop before the first batch.
local function switchToBatches(keysUntil)
  local batched = digits(last) .. ' ' .. digits(keysUntil)
  change('format', 3, 'tag', 'batches+' .. state.tag, 'batched', batched)
  state.batched, boundary = batched, last
end

if not state.tag or (bytes > 0 and redis.call('EXISTS', log) == 0) then
  redis.call('DEL', log)
  redis.call('HDEL', head, 'batched', 'keys_new', 'keys_old', 'orphans')
  bytes, boundary, state = 0, nil, {tag = new, born = new, since = last, run = run}
  change('format', 1, 'tag', new, 'born', new, 'last', last, 'bytes', 0, 'lost', last, 'since', last, 'run', run)
  if ARGV[13] == '1' then switchToBatches(0) end
end

-- A master signs twice, and sends replicas only one of both. They differ where a replica has taken over. They are
-- equal if the replica was filled later, so the node also reports whether the server has been a replica.
local signer, signed_tag, signed_last, signed_at = string.match(state.signed or '', '^(%S*) (%S*) (%d+) (%d+)$')
local took_over = signer and (state.own ~= state.signed or (signer ~= run and ARGV[9] == '1'))
-- In a Redis Cluster, the node lists the servers that have handed over all their writes. That counts as a restart.
if took_over and signer ~= run and string.find(ARGV[11] or '', signer, 1, true) then took_over = false end
-- Keys that a migration may have lost count as a failover. Each node reports them, and the first one adds the hole.
if tonumber(ARGV[14] or '') and state.tag == tag then
  took_over = took_over or tonumber(string.match(skipped, '%-(%d+) ') or -1) < tonumber(ARGV[14])
end
local function sign()
  local text = string.format('%s %s %d %d', run, state.tag, last, now())
  pcall(redis.set_repl, redis.REPL_AOF)  -- other servers may not offer it
  change('own', text)
  pcall(redis.set_repl, redis.REPL_ALL)
  change('signed', text)
end

-- Another server, or the same one after a restart: it may lack the newest events, so their numbers are not given again.
-- Another may have gone on from the same data before: a second replica, an earlier start. To get past its numbers, the
-- count grows with the age of the data, faster than a log does. With batches a log grows faster, and this server may
-- have missed the switch to them.
local function skip(mark, least)
  local perMs, mostMs = 100, 30 * 24 * 3600 * 1000
  local age = signed_at and math.max(now() - signed_at, 0) or 0
  local scale = (boundary or ARGV[13] == '1') and 20 or 1
  local upto = last + scale * (least + perMs * math.min(age, mostMs))
  local ranges = string.sub(digits(last) .. mark .. digits(upto) .. ' ' .. skipped, 1, 1000)
  change('run', run, 'last', digits(upto), 'skipped', ranges)
  last, skipped = upto, ranges
end

try(function()
  if took_over and signed_tag == state.tag then
    -- Nobody knows what the old master had. An event of a kind that no version knows tells its readers a gap.
    skip('-', 10000000)  -- also past what the old master has given after a restart
    add(now(), {'hole', ''}, 1, 2)
    change('last', digits(last), 'bytes', digits(bytes))
  elseif state.run ~= run then
    skip(':', 1000000)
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

-- Older versions do not announce themselves, but each of their polls rewrites `oldest` unless it has their own
-- spelling. This script writes it with a leading zero, so a missing zero shows that an older node is running. They
-- cannot do that while Redis rejects writes, so the switch waits then too.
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

-- A takeover is marked by an event. Ranges from before this tag name numbers that no client has with this tag.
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
)lua";

/// Stores current values, unless another node was faster. Arguments: format, tag, key of the hash, the state that is
/// expected there; then names and rows in turn, of which an empty one is deleted. Answers with 1, or else 0.
constexpr const char* kSaveScript = R"lua(
if state.tag ~= tag then return redis.error_reply('OTHERLOG expected ' .. (state.tag or 'none')) end
local values = ARGV[3]
if (redis.call('HGET', values, '') or '') ~= ARGV[4] then return 0 end
for i = 5, #ARGV, 2 do
  local name, row = ARGV[i], ARGV[i + 1]
  if row == '' then redis.call('HDEL', values, name) else redis.call('HSET', values, name, row) end
end
return 1
)lua";

}  // namespace

std::string textOf(Script script) {
  const auto common = std::string(kLeaseScript) + kCommonScript;
  switch (script) {
    case Script::Append: return common + kEvictionScript + kAppendScript;
    case Script::Poll: return common + kEvictionScript + kPollScript;
    case Script::Page: return common + kListScript + kPageScript;
    case Script::Last: return common + kListScript + kLastScript;
    case Script::AppendBatch: return common + kEvictionScript + kBatchScript + kAppendBatchScript;
    case Script::Read: return common + kBatchScript + kReadScript;
    case Script::Index: return common + kEvictionScript + kBatchScript + kIndexScript;
    // Erasing is how a full server gets room.
    case Script::Erase: return kAllowOom + common + kBatchScript + kEraseScript;
    case Script::Command: return std::string(kLeaseScript) + kCommandScript;
    case Script::Save: break;
  }
  // Publishes stop at maxmemory, but values that were accepted before must still be saved. Otherwise the log could
  // evict them, and nothing would expire by age while they wait.
  return kAllowOom + common + kSaveScript;
}

}  // namespace sse::redis
