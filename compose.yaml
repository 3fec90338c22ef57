# Runs three nodes that discover each other with gossip. They listen on ports 8080, 8081 and 8082 of localhost:
#   docker compose up --build
#
# To listen on all addresses, first configure `auth`, because by default anyone who can reach a node can do anything:
#   SSE_ADDRESS=0.0.0.0 docker compose up --build
#
# To keep the event history even if all nodes stop, store it in a NATS or Redis volume:
#   TRANSPORT=nats docker compose --profile nats up --build
#   TRANSPORT=redis docker compose --profile redis up --build
# `docker compose --profile nats down --volumes` deletes the history. In production, run several storage servers; see
# docs/history.md.
#
# To publish events from PostgreSQL transactions (see docs/postgres.md):
#   INPUT=postgres docker compose --profile postgres up --build
#   docker compose exec postgres psql -U postgres -c "SELECT sse_publish('news', 'hello')"
#
# To add Prometheus on port 9090 and Grafana on port 3000, both on localhost only:
#   docker compose --profile watch up --build
x-node: &node
  # The image has no name, because the three nodes build it concurrently from the same layers and a shared name would
  # conflict.
  build: .
  env_file: ["deploy/transports/${TRANSPORT:-relay}.env", "deploy/inputs/${INPUT:-none}.env"]
  environment:
    DISCOVERY: gossip
    GOSSIP_PORT: "42000"
    GOSSIP_HOSTS: node-a,node-b,node-c
    ADMIN_PORT: "9000"
    ADMIN_ADDRESS: 0.0.0.0
    DRAIN_WINDOW: 5s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # This must be longer than drain.window plus drain.flush.
  stop_grace_period: 20s
  restart: unless-stopped

# Settings for the storage servers. They have no password and publish no port, so only these containers can reach them.
x-engine: &engine
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped

services:
  node-a:
    <<: *node
    hostname: node-a
    ports: ["${SSE_ADDRESS:-127.0.0.1}:8080:8080"]
  node-b:
    <<: *node
    hostname: node-b
    ports: ["${SSE_ADDRESS:-127.0.0.1}:8081:8080"]
  node-c:
    <<: *node
    hostname: node-c
    ports: ["${SSE_ADDRESS:-127.0.0.1}:8082:8080"]

  nats:
    <<: *engine
    profiles: [nats]
    image: docker.io/library/nats:2.10-alpine
    command: [nats-server, -js, -sd, /data, -m, "8222"]
    volumes: ["nats:/data"]
  redis:
    <<: *engine
    profiles: [redis]
    image: docker.io/library/redis:7.4-alpine
    # Starting as this user avoids having to change the owner of the volume.
    user: redis
    command: [redis-server, --dir, /data, --appendonly, "yes", --save, "", --protected-mode, "no",
      --maxmemory, 2gb, --maxmemory-policy, noeviction]
    volumes: ["redis:/data"]
  postgres:
    <<: *engine
    profiles: [postgres]
    image: docker.io/library/postgres:15-alpine
    user: postgres
    environment:
      POSTGRES_HOST_AUTH_METHOD: trust
    tmpfs: ["/var/run/postgresql:mode=1777", /tmp]
    volumes:
      - postgres:/var/lib/postgresql/data
      - ./plugins/input/postgres/postgres.sql:/docker-entrypoint-initdb.d/sse-cluster.sql:ro

  prometheus:
    profiles: [watch]
    image: docker.io/prom/prometheus:v2.55.1
    command: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.retention.time=7d]
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./deploy/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./helm/sse-cluster/files:/etc/prometheus/sse-cluster:ro
    restart: unless-stopped

  grafana:
    profiles: [watch]
    image: docker.io/grafana/grafana:11.3.0
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./deploy/grafana/datasources:/etc/grafana/provisioning/datasources:ro
      - ./deploy/grafana/dashboards:/etc/grafana/provisioning/dashboards:ro
      - ./helm/sse-cluster/files:/var/lib/grafana/dashboards:ro
    restart: unless-stopped

volumes:
  nats:
  redis:
  postgres:
