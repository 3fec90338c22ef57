# Nodes that share their events by a Redis of yours, whose master the sentinels know.
config:
  transport: redis
  discovery: hosts
  redis:
    sentinels: [redis-0.redis:26379, redis-1.redis:26379, redis-2.redis:26379]
    master: mymaster
    password_file: /etc/sse-cluster/secrets/redis-password
secret:
  files:
    redis-password: replace-this-by-the-password
