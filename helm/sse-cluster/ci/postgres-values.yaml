# Events out of a database of yours, in which postgres.sql was run.
config:
  input: [postgres]
  postgres:
    url_file: /etc/sse-cluster/secrets/postgres-url
secret:
  files:
    postgres-url: postgresql://nodes:change-me@db.shop.svc/shop
