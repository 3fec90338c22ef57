--- In a Redis Cluster, the last argument is the end of the session's lease, in ms by the server's clock.

if KEYS[3] then
  local time = redis.call('TIME')
  if time[1] * 1000 + time[2] / 1000 > tonumber(table.remove(ARGV)) then
    return redis.error_reply('TRYAGAIN the command arrived late, and the hash slot may have been migrated since')
  end
end
