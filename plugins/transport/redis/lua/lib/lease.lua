--- In a Redis Cluster, rejects a script that arrives after the session's *lease* has expired. The lease is a deadline
--- that a node can extend only while the log's hash slot is not being migrated (see session.h). It is passed as the
--- last argument, in ms by the server's clock.

if KEYS[3] then
  local time = redis.call('TIME')
  if time[1] * 1000 + time[2] / 1000 > tonumber(table.remove(ARGV)) then
    return redis.error_reply('TRYAGAIN the command arrived late, and the hash slot may have been migrated since')
  end
end
