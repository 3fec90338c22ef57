#pragma once

/// The Lua scripts for a log that stores batches. They follow the common part in scripts.cc. batch.h describes the
/// bytes of a batch.
namespace sse::redis {

/// The part that all of them share: it finds an event's record by its number.
inline constexpr const char* kBatchScript = R"lua(
if state.tag ~= tag or not boundary then return redis.error_reply('OTHERLOG expected ' .. (state.tag or 'none')) end

-- A failover's entry `hole` is treated as a batch whose string is missing, because both mean a gap.
local function describe(entry)
  if not entry then return nil end
  local first = firstNumber(entry)
  return {first = first, last = parts(entry[1]), key = batchKey(first)}
end

local function batchFrom(number) return describe(redis.call('XRANGE', log, digits(number), '+', 'COUNT', '1')[1]) end

-- Returns the batch that contains this number, or nil if the log has no such event.
local recent
local function batchOf(number)
  if not recent or number < recent.first or number > recent.last then recent = batchFrom(number) end
  return recent and recent.first <= number and recent or nil
end

local function bytesAt(key, offset, size)
  work = work + size
  return size > 0 and redis.call('GETRANGE', key, digits(offset), digits(offset + size - 1)) or ''
end

-- Returns the offset and size of a record, or nil if the batch is missing or damaged.
local function extentOf(batch, number)
  local offsets = bytesAt(batch.key, 8 + 4 * (number - batch.first), 8)
  work = work + channelWork
  if #offsets < 8 then return nil end
  local from, to = struct.unpack('<I4I4', offsets)
  if from > 0 and from <= to then return from, to - from end
end

-- Returns the names of the record at this offset, each followed by LF. An erased record has none.
local function namesAt(key, offset, size)
  local header = bytesAt(key, offset, math.min(size, 5))
  if #header < 5 then return '' end
  return bytesAt(key, offset + 5, math.min(struct.unpack('<I4', header, 2), size - 5))
end

local function eachName(names) return string.gmatch(names, '([^\n]+)\n') end
)lua";

/// Stores a batch, either whole or not at all. Arguments: format, epoch, maximum size of the log, number of events,
/// their tickets, the batch, and the number of *removals*. Three arguments follow for each removal: its index, its
/// channel, and the flags `d` (it deletes the channel), `m` (it may be stored at the memory limit if it frees memory)
/// and `e` (the channel has events in batches). Two follow for each idempotency key: its name, and the event's index as
/// a u16 followed by the key's content.
///
/// Returns the number of the last event. If some events must not be stored, it stores none and returns pairs of an
/// index and a reason: the number of the first event with the same key, 0 if that has a different content, or an error
/// text.
inline constexpr const char* kAppendBatchScript = R"lua(
local time, count, firstKey = now(), tonumber(ARGV[4]), 8 + 3 * ARGV[7]
local reasons = {}

local function isStored(number)
  if number <= boundary then return redis.call('XRANGE', log, digits(number), digits(number))[1] end
  local batch = batchOf(number)
  if not batch then return false end
  local offset, size = extentOf(batch, number)
  local channel = offset and eachName(namesAt(batch.key, offset, size))()
  return channel and tonumber(redis.call('ZSCORE', keyOf('deletions', ''), channel) or 0) <= number
end

-- A retry must not bring back an event that was deleted since. Only a mark, which is longer than a plain key, applies
-- again, because its run may start over.
local function noteDuplicate(key, number, isSame)
  local value = ARGV[firstKey + 2 * key - 1]
  local index = struct.unpack('<I2', value)
  if not reasons[index] and (#value <= 10 or isStored(number)) then
    reasons[index] = isSame(string.sub(value, 3)) and number or 0
  end
end

local function findKeys(hash, names)
  for key, known in ipairs(redis.call('HMGET', hash, unpack(names))) do
    if known then
      local first, stored, index = struct.unpack('<ddI2', known)
      if time - stored < keyLifetime then
        noteDuplicate(key, first + index, function(content) return content == string.sub(known, 19) end)
      end
    end
  end
end

-- Before the log had batches, each key was a string of its own.
local function findKeysOfEntries(names)
  local function hex(text) return (string.gsub(text, '.', function(c) return string.format('%02x', c:byte()) end)) end
  local prefix, keys = keyOf('key', ''), {}
  for i, name in ipairs(names) do keys[i] = prefix .. string.format(string.rep('%02x', #name), name:byte(1, -1)) end
  for key, known in ipairs(redis.call('MGET', unpack(keys))) do
    local number, same = string.match(known or '', '^(%d+) (.*)$')
    if number then noteDuplicate(key, tonumber(number), function(content) return hex(content) == same end) end
  end
end

local function freesMemory(channel, flags)
  if not string.find(flags, 'm') then return false end
  if string.find(flags, 'e') then return true end
  if string.find(flags, 'd') and redis.call('EXISTS', keyOf('c', channel)) == 1 then return true end
  return redis.call('HEXISTS', string.sub(log, 1, -4) .. 'values', channel) == 1
end

-- If Redis is out of memory, only events that free memory are accepted. The script can write them all the same, because
-- Redis checks the limit only until a script's first write, and never for HDEL.
local function admitAtMemoryLimit()
  local probe = redis.pcall('HSET', head, 'last', digits(last))
  if type(probe) ~= 'table' or not string.find(probe.err, '^OOM') then return end
  local admitted = {}
  for at = 8, firstKey - 1, 3 do admitted[tonumber(ARGV[at])] = freesMemory(ARGV[at + 1], ARGV[at + 2]) end
  for index = 0, count - 1 do
    if not admitted[index] then reasons[index] = reasons[index] or probe.err end
  end
  redis.call('HDEL', head, '')
end

local function storeKeys(first)
  local prefix, fields, size = struct.pack('<dd', first, time), {unpack(ARGV, firstKey)}, 0
  for i = 2, #fields, 2 do
    local value = prefix .. fields[i]
    fields[i], size = value, size + 80 + #value
  end
  redis.call('HSET', keyOf('keys', 'new'), unpack(fields))
  state.keys_new = redis.call('HINCRBY', head, 'keys_new', digits(size))
end

-- Readers skip the channel's events from now on. A node erases those in batches, and the poll script the older ones.
local function deleteChannel(channel, number)
  redis.call('ZADD', keyOf('deletions', ''), digits(number), channel)
  if retireList(channel, number) then redis.call('SADD', keyOf('retired', ''), channel) end
end

if firstKey < #ARGV then
  local names = {}
  for i = 1, (#ARGV - firstKey + 1) / 2 do names[i] = ARGV[firstKey + 2 * i - 2] end
  findKeys(keyOf('keys', 'new'), names)
  if tonumber(state.keys_old or 0) > 0 then findKeys(keyOf('keys', 'old'), names) end
  if time < tonumber(string.match(state.batched, ' (%d+)')) then findKeysOfEntries(names) end
end
if firstKey > 8 then admitAtMemoryLimit() end
if next(reasons) then
  local rejected = {}
  for index = 0, count - 1 do
    if reasons[index] then rejected[#rejected + 1] = {index, reasons[index]} end
  end
  return rejected
end

local first, batch = last + 1, ARGV[6]
redis.call('SET', batchKey(first), batch)
last, bytes = last + count, bytes + memoryOf(#batch)
redis.call('XADD', log, string.format('%d-%d', last, time), 'batch', '', 'count', ARGV[4], 'size', digits(#batch),
  'by', ARGV[5])
if firstKey < #ARGV then storeKeys(first) end
for at = 8, firstKey - 1, 3 do
  if string.find(ARGV[at + 2], 'd') then deleteChannel(ARGV[at + 1], first + ARGV[at]) end
end
redis.call('HSET', head, 'last', digits(last), 'bytes', digits(bytes))

-- Trimming a little more than necessary spares the next few calls.
local largest = roomForEvents(tonumber(ARGV[3]))
if bytes > largest then trim(maxWork / 4 + 8 * #batch, 0, largest - math.min(largest / 128, 262144)) end
return last
)lua";

/// Reads events. Arguments: format, epoch, the numbers after which and up to which events are wanted, the end of the
/// reader's whole request or 0, and the flags `b` (read backward), `s` (scan all batches), `h` (report deletions) and
/// `l` (return an empty array instead of a large page). Without `s`, the wanted numbers follow in reading order.
///
/// Returns the two ends of the range that was read, the newest evicted number, the number up to which a failover has
/// lost events, the items, and the deleted channels in them with the numbers of their deletions. An item is three
/// values: the last number, the count of a batch or 0 for one record, and the bytes.
inline constexpr const char* kReadScript = R"lua(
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
    addItem(batch.last, count, text)
    -- The node makes a hole of each event in a missing batch.
    work = work + math.max(#text, 16 * count) + channelWork
    if work >= allowance then return stopAt(batch.first, batch.last) end
    if backward then batch = batchUpTo(batch.first - 1) else batch = batchFrom(batch.last + 1) end
  end
end

-- Returns false if the page is not small.
local function readListed()
  for i = 7, #ARGV do
    local number = tonumber(ARGV[i])
    local batch = number <= upto and batchOf(number)
    if batch then
      local offset, size = extentOf(batch, number)
      if only_small and work + (size or 0) > 65536 then return false end
      local record = offset and bytesAt(batch.key, offset, size)
      -- An empty batch of one event is a hole.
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
)lua";

/// Reads and writes the blocks of the index. A block is named by the number after which it starts. Arguments: format,
/// epoch, and one of these operations:
///
/// - `list` returns the names of all blocks.
/// - `read`, followed by name, offset and size of each part, returns the newest evicted number and then the parts.
/// - `store`, name, last number, bytes: stores a block unless one has this name. Returns 0 if it cannot be stored.
/// - `drop`, name: deletes a damaged block.
inline constexpr const char* kIndexScript = R"lua(
local operation, blocks = ARGV[3], keyOf('blocks', '')
if operation == 'list' then return redis.call('ZRANGE', blocks, '0', '-1') end
if operation == 'read' then
  local reply = {tonumber(redis.call('HGET', head, 'lost'))}
  for i = 4, #ARGV, 3 do
    reply[#reply + 1] = bytesAt(keyOf('block', ARGV[i]), tonumber(ARGV[i + 1]), tonumber(ARGV[i + 2]))
  end
  return reply
end

-- Accepted events must be indexed at maxmemory too. Redis checks the limit only until a script's first write, and never
-- for HDEL. With the flag `allow-oom` instead, a server that cannot write would also reject the reads above.
redis.call('HDEL', head, '')
if operation == 'drop' then
  dropBlock(ARGV[4])
elseif tonumber(ARGV[5]) > last or redis.call('EXISTS', log) == 0 then
  return 0
else
  if redis.call('SET', keyOf('block', ARGV[4]), ARGV[6], 'NX') then bytes = bytes + memoryOf(#ARGV[6]) end
  -- An existing block is missing from the list if that was lost.
  redis.call('ZADD', blocks, 'NX', ARGV[5], ARGV[4])
end
redis.call('HSET', head, 'bytes', digits(bytes))
return 1
)lua";

/// Erases the events of deleted channels from batches. Arguments: format, epoch, and one of these operations:
///
/// - `claim`, the node's epoch, a count: returns the oldest pending deletions as channels and numbers in turn, unless
///   another node is erasing. The claim only avoids duplicate work, and expires if its node dies.
/// - `erase`, channel, the deletion's number if no further events follow or else 0, and event numbers. Other channels'
///   events among them stay. Returns how many of the numbers it has handled.
inline constexpr const char* kEraseScript = R"lua(
local deletions = keyOf('deletions', '')
if ARGV[3] == 'claim' then
  local claim = keyOf('eraser', '')
  if (redis.call('GET', claim) or ARGV[4]) ~= ARGV[4] then return {} end
  redis.call('SET', claim, ARGV[4], 'PX', '3000')
  return redis.call('ZRANGE', deletions, '0', digits(ARGV[5] - 1), 'WITHSCORES')
end
local channel, erased = ARGV[4], {}

local function eraseRecord(batch, number)
  local offset, size = extentOf(batch, number)
  -- SETRANGE would extend a damaged string.
  if not offset or offset + size > redis.call('STRLEN', batch.key) then return end
  local names, others, found = namesAt(batch.key, offset, size), {}, false
  for name in eachName(names) do
    if name == channel then found = true else others[#others + 1] = name end
  end
  if not found then return end
  if #others > 0 then
    local rest = table.concat(others, '\n')
    return redis.call('SETRANGE', batch.key, digits(offset + 5), rest .. string.rep('\n', #names - #rest))
  end
  redis.call('SETRANGE', batch.key, digits(offset), string.rep('\0', size))
  erased[batch.key], work = (erased[batch.key] or 0) + size, work + size
end

-- Returns the batch with its erased records made empty.
local function compacted(text)
  local count = struct.unpack('<I4', text, 5)
  local offset = 12 + 4 * count
  local offsets, records = {struct.pack('<I4I4I4', 0, count, offset)}, {}
  for i = 1, count do
    local from, to = struct.unpack('<I4I4', text, 5 + 4 * i)
    if from < to and string.byte(text, from + 1) ~= 0 then
      records[#records + 1], offset = string.sub(text, from + 1, to), offset + to - from
    end
    offsets[i + 1] = struct.pack('<I4', offset)
  end
  return table.concat(offsets) .. table.concat(records)
end

-- Zeros free no memory. Rewriting a batch is expensive, so that waits until half of it is erased.
local function release(key, size)
  local length, total = redis.call('STRLEN', key), size + struct.unpack('<I4', bytesAt(key, 0, 4))
  if 2 * total < length then return redis.call('SETRANGE', key, '0', struct.pack('<I4', total)) end
  local is_valid, text = pcall(compacted, redis.call('GET', key))
  if not is_valid then return end
  redis.call('SET', key, text)
  bytes = bytes - memoryOf(length) + memoryOf(#text)
end

local at = 6
while at <= #ARGV and work < maxWork / 2 do
  local batch = batchOf(tonumber(ARGV[at]))
  if batch then eraseRecord(batch, tonumber(ARGV[at])) end
  at = at + 1
end
for key, size in pairs(erased) do release(key, size) end
redis.call('HSET', head, 'bytes', digits(bytes))
-- If the channel has been deleted again, that deletion stays pending.
if at > #ARGV and tonumber(redis.call('ZSCORE', deletions, channel) or -1) == tonumber(ARGV[5]) then
  redis.call('ZREM', deletions, channel)
end
return at - 6
)lua";

}  // namespace sse::redis
