sse_plugin(auth token LIBRARIES Poco::Foundation)
