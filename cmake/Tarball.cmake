# A folder that runs wherever it is unpacked, with glibc alone: the executable with all plugins, the libraries it needs
# and their licences, a unit for /opt/sse-cluster, and the plugin SDK.
set(libraries lib/sse-cluster/runtime)
set_target_properties(sse-cluster sse-plugin-check PROPERTIES INSTALL_RPATH "$ORIGIN/../${libraries}")
# The older tag, since those libraries look for each other there as well.
target_link_options(sse-cluster PRIVATE -Wl,--disable-new-dtags)
target_link_options(sse-plugin-check PRIVATE -Wl,--disable-new-dtags)
set(link_map ${CMAKE_BINARY_DIR}/sse-cluster.map)
target_link_options(sse-cluster PRIVATE -Wl,-Map=${link_map})

# Of all that is bundled, only Debian 12's C++ runtime needs a glibc newer than 2.34. That of conda-forge does not.
execute_process(COMMAND ${CMAKE_SOURCE_DIR}/scripts/tools/find-conda ${CMAKE_SYSTEM_PROCESSOR} libgcc=15.2.0 libstdcxx=15.2.0
  OUTPUT_VARIABLE cxx_runtime OUTPUT_STRIP_TRAILING_WHITESPACE RESULT_VARIABLE status)
if(status EQUAL 77)
  message(WARNING "Without micromamba the tarball gets this system's C++ runtime, and needs this system's glibc")
elseif(NOT status EQUAL 0)
  message(FATAL_ERROR "the tarball: expected the C++ runtime from conda-forge, got the error above")
endif()

install(CODE "
  set(executable \"$<TARGET_FILE:sse-cluster>\")
  set(link_map \"${link_map}\")
  set(libraries \"${libraries}\")
  set(cxx_runtime \"${cxx_runtime}\")
  set(sysroot \"${CMAKE_SYSROOT}\")
  set(architecture \"${CMAKE_LIBRARY_ARCHITECTURE}\")
  set(strip \"${CMAKE_STRIP}\")
  set(version \"${SSE_FULL_VERSION}\")
  include(\"${CMAKE_SOURCE_DIR}/cmake/Bundle.cmake\")" COMPONENT runtime)

set(SSE_SERVICE_BINARY /opt/sse-cluster/bin/sse-cluster)
set(SSE_SERVICE_CONFIG /etc/sse-cluster/config.json)
configure_file(packaging/sse-cluster.service.in ${CMAKE_BINARY_DIR}/packaging/sse-cluster.service @ONLY)
install(FILES ${CMAKE_BINARY_DIR}/packaging/sse-cluster.service DESTINATION lib/systemd/system COMPONENT runtime)
install(FILES packaging/sse-cluster.sysusers DESTINATION lib/sysusers.d RENAME sse-cluster.conf COMPONENT runtime)
install(FILES packaging/config.json DESTINATION etc/sse-cluster COMPONENT runtime)
sse_install_manuals(.)
install(FILES LICENSE CHANGELOG.md DESTINATION . COMPONENT runtime)

set(CPACK_GENERATOR TGZ)
set(CPACK_COMPONENTS_ALL runtime dev postgres)
set(CPACK_ARCHIVE_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_GROUPING ALL_COMPONENTS_IN_ONE)
set(CPACK_COMPONENT_INCLUDE_TOPLEVEL_DIRECTORY ON)
set(CPACK_PACKAGE_FILE_NAME sse-cluster-${PROJECT_VERSION}-linux-${CMAKE_SYSTEM_PROCESSOR})
set(CPACK_ARCHIVE_FILE_NAME ${CPACK_PACKAGE_FILE_NAME})
