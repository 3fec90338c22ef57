find_package(SQLiteCpp QUIET)
sse_plugin_needs(SQLiteCpp_FOUND SQLiteCpp)
sse_plugin(transport disk LIBRARIES SQLiteCpp)
