# libpq brings Kerberos, LDAP and GnuTLS with it, which the one executable of the tarball is not to carry.
if(SSE_STATIC_PLUGINS)
  return()
endif()
find_package(PostgreSQL QUIET)
sse_plugin_needs(PostgreSQL_FOUND libpq)
sse_plugin(input postgres COMPONENT postgres LIBRARIES PostgreSQL::PostgreSQL)
install(FILES postgres.sql DESTINATION ${CMAKE_INSTALL_DATADIR}/sse-cluster COMPONENT postgres)
