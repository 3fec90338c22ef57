# Nodes that share their events by a NATS cluster of yours, with a login, TLS, and rules for what pods may reach.
config:
  transport: nats
  discovery: hosts
  nats:
    servers: [tls://nats-0.nats.example.org:4222, tls://nats-1.nats.example.org:4222, tls://nats-2.nats.example.org:4222]
    user: events
    password_file: /etc/sse-cluster/secrets/nats-password
secret:
  files:
    nats-password: replace-this-by-the-password
networkPolicy:
  egress:
    enabled: true
    extra:
      - ports:
          - port: 4222
            protocol: TCP
