# To try it out: nodes that share their events by a NATS server which the chart starts.
config:
  transport: nats
  discovery: hosts
engine:
  enabled: true
