# Component runtime: bin/sse-cluster, lib/sse-cluster/plugins/*.so, share/sse-cluster. Component dev:
# bin/sse-plugin-check, lib/libsse_conformance.a with libsse_http_client.a, include/sse/**/*.h, the CMake package
# SseCluster and, as documentation, the example plugins.
include(CMakePackageConfigHelpers)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/SseCluster)

install(DIRECTORY core/sdk/sse DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT dev FILES_MATCHING PATTERN "*.h"
  PATTERN internal EXCLUDE)
set_target_properties(sse_sdk PROPERTIES EXPORT_NAME sdk)
set_target_properties(sse_http_client PROPERTIES EXPORT_NAME http-client)
set_target_properties(sse_conformance PROPERTIES EXPORT_NAME conformance)
set_target_properties(sse-plugin-check PROPERTIES EXPORT_NAME plugin-check)
install(TARGETS sse_sdk sse_http_client sse_conformance sse-plugin-check EXPORT SseClusterTargets COMPONENT dev)
install(EXPORT SseClusterTargets NAMESPACE SseCluster:: DESTINATION ${package} COMPONENT dev)

# In a folder of their own: with bin/ of the build in PATH, CMake would take them there for an installed package.
set(package_files ${CMAKE_BINARY_DIR}/package-files)
configure_package_config_file(cmake/SseClusterConfig.cmake.in ${package_files}/SseClusterConfig.cmake
  INSTALL_DESTINATION ${package})
# A plugin that asks for an earlier version still compiles.
write_basic_package_version_file(${package_files}/SseClusterConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES
  ${package_files}/SseClusterConfig.cmake
  ${package_files}/SseClusterConfigVersion.cmake
  cmake/SseClusterPlugin.cmake
  DESTINATION ${package} COMPONENT dev)

install(DIRECTORY config/ DESTINATION ${CMAKE_INSTALL_DATADIR}/sse-cluster/config COMPONENT runtime
  FILES_MATCHING PATTERN "*.json")
# The licenses of these libraries require their notices, and no shared library brings them: nlohmann_json consists only
# of headers, and Debian has SQLiteCpp only as an archive. The filter `schema` installs the notice of valijson.
install(FILES /usr/share/doc/nlohmann-json3-dev/copyright
  DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/sse-cluster/nlohmann-json3 COMPONENT runtime OPTIONAL)
install(FILES /usr/share/doc/libsqlitecpp-dev/copyright
  DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/sse-cluster/sqlitecpp COMPONENT runtime OPTIONAL)
# The image is built without the chart.
install(FILES helm/sse-cluster/files/alerts.yaml helm/sse-cluster/files/dashboard.json
  DESTINATION ${CMAKE_INSTALL_DATADIR}/sse-cluster/watch COMPONENT runtime OPTIONAL)
install(DIRECTORY plugins/example plugins/example-auth plugins/example-channels plugins/example-filter
  plugins/example-http plugins/example-input plugins/example-protocol plugins/example-transport
  DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/sse-cluster-dev COMPONENT dev)
