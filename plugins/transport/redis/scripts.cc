#include "transport/redis/scripts.h"

#include <string>

namespace sse::redis {
namespace {

/// What all scripts begin with. `state` is what the hash `head` says of the log; README.md describes its fields.
constexpr const char* kCommonScript = R"lua(
local log, head = KEYS[1], KEYS[2]
local format, tag = tonumber(ARGV[1]), ARGV[2]
local state = {}
local function read(...)
  for i, value in ipairs(redis.call('HMGET', head, ...)) do state[select(i, ...)] = value end
end
read('format', 'tag', 'born', 'last', 'bytes')
state.tag = state.tag and string.gsub(state.tag, '%+packs$', '')
local last, bytes = tonumber(state.last or 0), tonumber(state.bytes or 0)
if state.format and tonumber(state.format) > format then return redis.error_reply('NEWER format ' .. state.format) end

-- Keys beside log and head. What an earlier log may have left has other names.
local function keyOf(kind, name) return string.sub(log, 1, -4) .. state.born .. ':' .. kind .. ':' .. name end

-- As a command takes a number: Redis would write it as a fraction first, which costs more than the command.
local function digits(number) return string.format('%d', number) end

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

-- How many numbers a record takes. A pack has that of its last piece.
local mostPieces = 256
local function countOf(texts, from) return texts[from] == 'pack' and tonumber(texts[from + 3]) or 1 end
local function firstNumber(record) return parts(record[1]) - countOf(record[2], 1) + 1 end

-- The oldest event that is there; of an empty log: the next one.
local function oldestNumber()
  local event = redis.call('XRANGE', log, '-', '+', 'COUNT', 1)[1]
  return event and firstNumber(event) or last + 1
end

-- The newest number that was dropped. If the oldest event is not the one that was left, somebody else has trimmed.
local function lostNumber()
  read('lost', 'oldest')
  local lost, left, oldest = tonumber(state.lost or 0), tonumber(state.oldest or 0), oldestNumber()
  return lost < left and left < oldest and oldest - 1 or lost
end

-- Calls `each` for every channel of an event: `also` follows at once, and has those besides the first.
local function channelsOf(texts, from, each)
  each(texts[from + 1])
  if texts[from + 2] ~= 'also' then return end
  for name in string.gmatch(texts[from + 3], '([^\n]+)\n') do each(name) end
end

-- Stores an event, whose texts are `texts[from]` to `texts[to]`.
local function add(time, texts, from, to)
  last = last + countOf(texts, from)
  redis.call('XADD', log, string.format('%d-%d', last, time), unpack(texts, from, to))
  channelsOf(texts, from, function(name)
    if redis.call('RPUSH', keyOf('c', name), digits(last)) == 1 then bytes = bytes + listSize end
  end)
  bytes = bytes + sizeOf(texts, from, to)
end

-- Deletes at most `most` of the oldest events: those from before `oldest`, and more while the log is too large. Whether
-- there is more to delete.
local function trim(most, oldest, largest)
  local step, lost = 1, nil
  local function finish(left, more)
    if lost then redis.call('HSET', head, 'lost', digits(lost), 'bytes', digits(bytes), 'oldest', digits(left)) end
    return more
  end
  while most > 0 do
    local upto, channels = nil, {}
    local events = redis.call('XRANGE', log, '-', '+', 'COUNT', math.min(most, step))
    step = 16
    for _, event in ipairs(events) do
      local number, time = parts(event[1])
      if bytes <= largest and time >= oldest then break end
      upto = number
      bytes = bytes - sizeOf(event[2], 1, #event[2])
      channelsOf(event[2], 1, function(name) channels[name] = (channels[name] or 0) + 1 end)
    end
    if not upto then return finish(events[1] and firstNumber(events[1]) or last + 1, false) end
    lost = upto
    redis.call('XTRIM', log, 'MINID', upto + 1)
    for channel, count in pairs(channels) do
      local list, gone = keyOf('c', channel), 0
      for _, number in ipairs(redis.call('LRANGE', list, 0, count - 1)) do
        if tonumber(number) <= upto then gone = gone + 1 end
      end
      if gone > 0 then
        redis.call('LPOP', list, gone)
        if redis.call('EXISTS', list) == 0 then bytes = bytes - listSize end
      end
    end
    most = most - #events
  end
  return finish(oldestNumber(), true)
end
)lua";

/// Stores events. Arguments: format, tag, greatest size of the log; then for each event the number of its texts, name
/// and content of its Idempotency-Key, and its texts: names and values in turn. Answers with a number for each event:
/// its own, that of the first event with the same key as a negative one, or 0 if that event has another content.
constexpr const char* kAppendScript = R"lua(
if state.tag ~= tag then return redis.error_reply('OTHERLOG expected ' .. (state.tag or 'none')) end
local time, largest, numbers, at = now(), tonumber(ARGV[3]), {}, 4

-- A long list takes time: Look deletes its events step by step.
local function deleteChannel(name)
  local place = keyOf('c', name)
  if redis.call('EXISTS', place) == 0 then return end
  redis.call('RENAME', place, keyOf('deleted', last + 1))
  redis.call('RPUSH', keyOf('deleted', ''), last + 1)
end

while at < #ARGV do
  local count, name, content = tonumber(ARGV[at]), ARGV[at + 1], ARGV[at + 2]
  local known = name ~= '' and redis.call('GET', keyOf('key', name))
  local number, same = string.match(known or '', '^(%d+) (.*)$')
  if number and redis.call('XRANGE', log, number, number)[1] then
    numbers[#numbers + 1] = same == content and -number or 0
  else
    if ARGV[at + 3] == 'delete' then deleteChannel(ARGV[at + 4]) end
    if ARGV[at + 3] == 'pack' and state.format == '1' then
      state.format = '2'
      -- Running nodes of older versions compare the tag behind each read, so they stop before this pack.
      redis.call('HSET', head, 'format', state.format, 'tag', tag .. '+packs')
    end
    add(time, ARGV, at + 3, at + 2 + count)
    numbers[#numbers + 1] = last
    if name ~= '' then redis.call('SET', keyOf('key', name), last .. ' ' .. content, 'PX', 120000) end
  end
  at = at + 3 + count
end
redis.call('HSET', head, 'last', digits(last), 'bytes', digits(bytes))
if bytes > largest then trim(2 * #numbers + 16, 0, largest) end
return numbers
)lua";

/// Finds out which log there is, makes one if there is none, and deletes some of what is too old or too much.
/// Arguments: format, tag and newest number that the node knows, the server's run, a tag for a new log, greatest age
/// and size, how many of the newest events a node reads at first, whether the server has been a replica in this run,
/// and after how many ms it signs anew, though nothing was stored. Answers with tag, newest number, newest number that
/// was dropped, number at which the log got its tag, number behind which those newest events begin, whether there is
/// more to delete, size, why Redis refuses to write, and both ends of each range that a restart has skipped.
constexpr const char* kPollScript = R"lua(
read('since', 'run', 'skipped', 'signed', 'own')
local seen, run, new = tonumber(ARGV[3]), ARGV[4], ARGV[5]
local skipped, more, problem = state.skipped or '', false, ''
local function change(...) redis.call('HSET', head, ...) end

-- Without memory, disk or replicas Redis refuses the first of some writes, so a step is done whole or not at all.
local function try(step)
  local done, why = pcall(step)
  if not done then problem = type(why) == 'table' and why.err or tostring(why) end
end

if not state.tag or (bytes > 0 and redis.call('EXISTS', log) == 0) then
  redis.call('DEL', log)
  bytes, state = 0, {tag = new, born = new, since = last, run = run}
  change('format', 1, 'tag', new, 'born', new, 'last', last, 'bytes', 0, 'lost', last, 'since', last, 'run', run)
end

-- A master signs twice, and sends replicas only one of both. They differ where a replica has taken over; the server
-- itself has to tell if it was filled so late that they do not.
local signer, signed_tag, signed_last, signed_at = string.match(state.signed or '', '^(%S*) (%S*) (%d+) (%d+)$')
local took_over = signer and (state.own ~= state.signed or (signer ~= run and ARGV[9] == '1'))
local function sign()
  local text = string.format('%s %s %d %d', run, state.tag, last, now())
  pcall(redis.set_repl, redis.REPL_AOF)  -- other servers may not offer it
  change('own', text)
  pcall(redis.set_repl, redis.REPL_ALL)
  change('signed', text)
end

-- Another server, or the same one after a restart: it may lack the newest events, so their numbers are not given again.
-- Another may have gone on from the same data before: a second replica, an earlier start. To get past its numbers, the
-- count grows with the age of the data, faster than a log does.
local function skip(mark, least)
  local perMs, mostMs = 100, 30 * 24 * 3600 * 1000
  local age = signed_at and math.max(now() - signed_at, 0) or 0
  local upto = last + least + perMs * math.min(age, mostMs)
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
    change('tag', new, 'since', digits(last))
    state.tag, state.since = new, last
  end
  local same = not took_over and signer == run and signed_tag == state.tag and tonumber(signed_last) == last
  if not same or math.abs(now() - signed_at) >= tonumber(ARGV[10]) then sign() end
end)

-- Events of deleted channels.
local function erase(most)
  local channel = redis.call('LINDEX', keyOf('deleted', ''), 0)
  if not channel then return false end
  for _, number in ipairs(redis.call('LPOP', keyOf('deleted', channel), most) or {}) do
    local event = redis.call('XRANGE', log, number, number)[1]
    -- An event that is in other channels, too, stays there.
    if event and event[2][3] ~= 'also' then
      bytes = bytes - sizeOf(event[2], 1, #event[2])
      redis.call('XDEL', log, event[1])
    end
  end
  if redis.call('EXISTS', keyOf('deleted', channel)) == 0 then
    redis.call('LPOP', keyOf('deleted', ''))
    bytes = bytes - listSize
  end
  change('bytes', bytes)
  return true
end

try(function()
  local lost = lostNumber()
  if lost > tonumber(state.lost) then change('lost', digits(lost)) end
  local erased = erase(500)
  more = trim(500, now() - ARGV[6], tonumber(ARGV[7])) or erased
  local oldest = digits(oldestNumber())
  if oldest ~= redis.call('HGET', head, 'oldest') then change('oldest', oldest) end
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
  more and 1 or 0, bytes, problem, after_restarts}
)lua";

/// Reads older events. Arguments: format, tag, number behind which and up to which they are wanted, greatest count,
/// whether only a small page is wanted, channels. Answers with the number up to which nothing is left out, the newest
/// number that was dropped, and the events; with nothing if the page is not small. The first and the last pack may have
/// more than is wanted.
constexpr const char* kPageScript = R"lua(
if state.tag ~= tag then return redis.error_reply('OTHERLOG expected ' .. (state.tag or 'none')) end
local after, upto, most, lost = tonumber(ARGV[3]), tonumber(ARGV[4]), tonumber(ARGV[5]), lostNumber()

-- A node that lived through a takeover may have the last events of the old master, but not those before them, which are
-- wanted here.
read('skipped')
for from, to in string.gmatch(state.skipped or '', '(%d+)-(%d+) ') do
  if upto > tonumber(from) and upto < tonumber(to) then
    if after < tonumber(from) then upto = tonumber(from) else lost = upto end
  end
end

-- A pack with a number up to so much greater may begin with events that are wanted.
local beyond = state.format == '1' and 0 or mostPieces - 1

-- Index of the first number behind `after` in a list that grows.
local function search(list)
  local low, high = 0, redis.call('LLEN', list)
  while low < high do
    local middle = math.floor((low + high) / 2)
    if tonumber(redis.call('LINDEX', list, middle)) > after then high = middle else low = middle + 1 end
  end
  return low
end

-- The next numbers of a channel; '\1' stands for all of them.
local function numbersOf(channel)
  if channel ~= '\1' then
    local list = keyOf('c', channel)
    local from = search(list)
    return redis.call('LRANGE', list, from, from + most - 1)
  end
  local found = redis.call('XRANGE', log, after + 1, upto + beyond, 'COUNT', most)
  for i, event in ipairs(found) do found[i] = parts(event[1]) end
  return found
end

local only_small, numbers = ARGV[6] == '1', {}
for i = 7, #ARGV do
  local found = numbersOf(ARGV[i])
  for _, number in ipairs(found) do numbers[#numbers + 1] = tonumber(number) end
  if #found == most then upto = math.min(upto, tonumber(found[most])) end
end
if only_small and #numbers > 64 then return {} end
table.sort(numbers)
local events, count, size = {}, 0, 0
for i, number in ipairs(numbers) do
  if number > upto + beyond then break end
  local event = number ~= numbers[i - 1] and redis.call('XRANGE', log, number, number)[1]
  if event then
    if firstNumber(event) > upto then break end
    events[#events + 1] = event
    count = count + countOf(event[2], 1)
    size = size + sizeOf(event[2], 1, #event[2])
  end
  if only_small and size > 16384 then return {} end
  if count >= most or size > 1048576 then upto = math.min(upto, number) end
end
return {upto, lost, events}
)lua";

/// Finds the last events that all readers of some channels get. Arguments: format, tag, number up to which they count,
/// how many, channels. Answers as the script for pages, with the number before them and no events.
constexpr const char* kLastScript = R"lua(
if state.tag ~= tag then return redis.error_reply('OTHERLOG expected ' .. (state.tag or 'none')) end
local upto, count, numbers = tonumber(ARGV[3]), tonumber(ARGV[4]), {}

-- Who asks beyond the end for the last event of all channels wants to know where the log ends: any event counts.
local newest = count == 1 and ARGV[6] == '\1' and redis.call('XREVRANGE', log, '+', '-', 'COUNT', 1)[1]
if newest and parts(newest[1]) < upto then return {parts(newest[1]) - 1, 0, {}} end

local function collect(list)
  local found, from = 0, redis.call('LLEN', list)
  while from > 0 and found < count do
    local places = redis.call('LRANGE', list, math.max(from - 256, 0), from - 1)
    from = from - #places
    for i = #places, 1, -1 do
      if found >= count then break end
      local number = tonumber(places[i])
      local event = number < upto + mostPieces and redis.call('XRANGE', log, number, number)[1]
      local kind = event and event[2][#event[2]] ~= '' and event[2][1]  -- the last text is the body
      if kind == 'event' or kind == 'broadcast' or kind == 'several' or kind == 'pack' then
        for each = firstNumber(event), math.min(number, upto) do
          found = found + 1
          numbers[#numbers + 1] = each
        end
      end
    end
  end
end

for i = 5, #ARGV do collect(keyOf('c', ARGV[i])) end
table.sort(numbers, function(a, b) return a > b end)
return {(numbers[count] or 1) - 1, 0, {}}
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
  constexpr const char* kTexts[kScripts] = {kAppendScript, kPollScript, kPageScript, kLastScript, kSaveScript};
  // Publishes stop at maxmemory, but values that were accepted before must still be saved. Otherwise the log could
  // evict them, and nothing would expire by age while they wait.
  const std::string flags = script == Script::Save ? "#!lua flags=allow-oom" : "";
  return flags + kCommonScript + kTexts[static_cast<std::size_t>(script)];
}

}  // namespace sse::redis
