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

# Installs the manual and the files that it links to into `folder`, at the same relative paths as in the repository.
function(sse_install_manuals folder)
  install(DIRECTORY docs plugins config DESTINATION ${folder} COMPONENT runtime
    FILES_MATCHING PATTERN "*.md" PATTERN "*.png" PATTERN "*.gif" PATTERN "*.svg"
    PATTERN "*.html" PATTERN "*.mjs" PATTERN "*.jsx" PATTERN "*.ts" PATTERN "*.tsx" PATTERN "*.py"
    PATTERN "*.go" PATTERN "*.sh" PATTERN "*.conf"
    REGEX "/(node_modules|__pycache__|\\.?venv|dist|\\.next|next-env\\.d\\.ts|AGENTS\\.md)$" EXCLUDE)
  set(files README.md SECURITY.md CONTRIBUTING.md UPGRADING.md bench/README.md helm/sse-cluster/README.md
    bench/results.md tests/README.md deploy/prometheus.yml
    clients/js/README.md clients/js/types/index.d.mts clients/js/types/react.d.mts clients/js/types/ai/index.d.mts
    clients/js/types/fetch/index.d.mts clients/js/types/server/index.d.mts clients/python/src/sse_cluster/_base.py
    clients/python/src/sse_cluster/_client.py clients/python/src/sse_cluster/chat.py plugins/shared/log_index/block.h)
  foreach(file IN LISTS files)
    cmake_path(GET file PARENT_PATH parent)
    install(FILES ${file} DESTINATION ${folder}/${parent} COMPONENT runtime)
  endforeach()
endfunction()

if(SSE_STATIC_PLUGINS)
  include(Tarball)
else()
  include(DebianPackages)
endif()
include(CPack)
