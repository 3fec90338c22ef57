apiVersion: v2
name: sse-cluster
description: A broker for Server-Sent Events whose nodes find each other and carry events between them
type: application
version: 0.2.0
appVersion: "0.2.0"
kubeVersion: ">=1.27.0-0"
keywords: [sse, server-sent-events, eventsource, pubsub, broker]
