#!/usr/bin/env bash
set -e
trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT
[ -f jwt.secret ] || (umask 077 && head -c 32 /dev/urandom | base64 >jwt.secret)
JWT_SECRET=$(cat jwt.secret)
export JWT_SECRET PATH=$PATH:/usr/sbin

wait_for() { curl -fs --retry 60 --retry-delay 1 --retry-all-errors "$1" >/dev/null; }

# Replaces the deny file in the current directory with the backend's list. A failed download keeps the previous list.
copy_bans() {
  curl -fsS --max-time 5 -o deny.new http://127.0.0.10:3000/internal/bans || return 0
  cmp -s deny.new deny.json || mv deny.new deny.json
}

redis-server --bind 127.0.0.20 --port 6380 --appendonly yes --logfile redis.log &
node server.mjs &
wait_for http://127.0.0.10:3000

# Each directory stands for one machine.
for n in 1 2 3; do
  mkdir -p node$n
  cp node.json rules.json node$n
  cd node$n
  copy_bans
  while sleep 1; do copy_bans; done &
  sse-cluster start node.json --node.name node$n --http.address 127.0.0.1$n &
  echo $! >pid
  cd ..
done
for n in 1 2 3; do wait_for http://127.0.0.1$n:8080/readyz; done

nginx -p "$PWD" -c nginx.conf -e stderr &
wait $!
