# Events from a topic of your Kafka cluster, with SASL over TLS.
config:
  input: [kafka]
  kafka:
    brokers: [kafka.shop.svc:9093]
    topics: [orders]
    group: sse-cluster
    channel: orders/{key}
    tls: true
    sasl: PLAIN
    user: nodes
    password_file: /etc/sse-cluster/secrets/kafka-password
secret:
  files:
    kafka-password: replace-this-by-the-password
