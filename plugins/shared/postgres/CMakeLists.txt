# A private library that the postgres input and transport link. It is not a plugin, and not a part of the SDK.
find_package(PostgreSQL QUIET)
if(NOT PostgreSQL_FOUND)
  return()
endif()
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
add_library(sse_plugin_shared_postgres_code STATIC ${sources})
target_link_libraries(sse_plugin_shared_postgres_code PUBLIC PostgreSQL::PostgreSQL sse_plugin_shared_credentials_code)
