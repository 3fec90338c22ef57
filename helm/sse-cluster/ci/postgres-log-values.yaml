# Nodes that store their events in your database. Set it up first with `sse-cluster sql --log`.
config:
  transport: postgres
  discovery: hosts
  postgres:
    url_file: /etc/sse-cluster/secrets/postgres-url
secret:
  files:
    postgres-url: postgresql://nodes:change-me@db.shop.svc/shop
