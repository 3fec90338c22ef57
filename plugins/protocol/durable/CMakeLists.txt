sse_plugin(protocol durable)
