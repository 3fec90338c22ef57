# The manual page, written by the program itself. Sanitized builds make none: their programs do not run everywhere.
if(SSE_SANITIZE OR NOT TARGET sse-cluster)
  return()
endif()
get_property(plugins GLOBAL PROPERTY SSE_PLUGINS)
set(manual ${CMAKE_BINARY_DIR}/sse-cluster.1)
# A command that differs by SOURCE_DATE_EPOCH, so that another time means another page.
set(epoch $ENV{SOURCE_DATE_EPOCH})
if(epoch)
  set(epoch ${CMAKE_COMMAND} -E env SOURCE_DATE_EPOCH=${epoch})
endif()
add_custom_command(OUTPUT ${manual} ${manual}.gz
  COMMAND ${epoch} ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:sse-cluster>
    options --format man --plugins.path ${CMAKE_BINARY_DIR}/plugins > ${manual}
  COMMAND gzip -9nc ${manual} > ${manual}.gz
  DEPENDS sse-cluster ${plugins} VERBATIM)
add_custom_target(manual ALL DEPENDS ${manual}.gz)
if(TARGET node)
  add_dependencies(node manual) # the tests install what they build
endif()
install(FILES ${manual}.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT runtime)
