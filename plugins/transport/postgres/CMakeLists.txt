find_package(PostgreSQL QUIET)
sse_plugin_needs(PostgreSQL_FOUND libpq)
sse_plugin(transport postgres COMPONENT postgres LIBRARIES sse_plugin_shared_postgres_code)
install(FILES postgres-log.sql DESTINATION ${CMAKE_INSTALL_DATADIR}/sse-cluster COMPONENT postgres)
