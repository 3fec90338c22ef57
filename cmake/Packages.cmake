# With SSE_PACKAGES: what `cpack` makes. Of a build with linked-in plugins, a tarball that holds every library but
# glibc's; of any other, the Debian packages sse-cluster and sse-cluster-dev.
if(NOT SSE_PACKAGES)
  return()
endif()

set(CPACK_PACKAGE_NAME sse-cluster)
set(CPACK_PACKAGE_VENDOR "sse-cluster contributors")
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "broker for Server-Sent Events")
set(CPACK_STRIP_FILES ON)
set(CPACK_OUTPUT_FILE_PREFIX ${CMAKE_BINARY_DIR}/packages)
set(CPACK_VERBATIM_VARIABLES ON)
# Whoever makes them, with whatever umask.
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)

# Puts README, manuals and what they link to into `folder` as they lie here.
function(sse_install_manuals folder)
  install(FILES README.md SECURITY.md CONTRIBUTING.md DESTINATION ${folder} COMPONENT runtime)
  install(DIRECTORY docs plugins config DESTINATION ${folder} COMPONENT runtime
    FILES_MATCHING PATTERN "*.md" PATTERN "*.png" PATTERN "*.svg" PATTERN "*.html" PATTERN "*.mjs" PATTERN "*.jsx" PATTERN "*.py"
    REGEX "/(node_modules|__pycache__|\\.?venv|\\.next|AGENTS\\.md)$" EXCLUDE)
  install(FILES bench/README.md DESTINATION ${folder}/bench COMPONENT runtime)
  install(FILES clients/js/README.md DESTINATION ${folder}/clients/js COMPONENT runtime)
  install(FILES helm/sse-cluster/README.md DESTINATION ${folder}/helm/sse-cluster COMPONENT runtime)
endfunction()

if(SSE_STATIC_PLUGINS)
  include(Tarball)
else()
  include(DebianPackages)
endif()
include(CPack)
