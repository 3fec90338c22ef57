# sse_cluster_add_plugin(<kind> <name> <source>... [LIBRARIES <target>...]): the plugin library <kind>-<name>.so, as the
# target <kind>-<name>, in <build>/plugins. Put that folder into plugins.path. The plugin looks for shared libraries in
# its own folder first.
function(sse_cluster_add_plugin kind name)
  cmake_parse_arguments(ARG "" "" "LIBRARIES" ${ARGN})
  add_library(${kind}-${name} MODULE ${ARG_UNPARSED_ARGUMENTS})
  set_target_properties(${kind}-${name} PROPERTIES
    PREFIX "" SUFFIX ".so"
    CXX_EXTENSIONS OFF
    CXX_VISIBILITY_PRESET hidden
    VISIBILITY_INLINES_HIDDEN ON
    LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/plugins)
  set_property(TARGET ${kind}-${name} APPEND PROPERTY BUILD_RPATH $ORIGIN)
  set_property(TARGET ${kind}-${name} APPEND PROPERTY INSTALL_RPATH $ORIGIN)
  # Unlike the newer DT_RUNPATH, DT_RPATH also applies to the dependencies of those libraries.
  target_link_options(${kind}-${name} PRIVATE LINKER:--disable-new-dtags)
  target_link_libraries(${kind}-${name} PRIVATE SseCluster::sdk ${ARG_LIBRARIES})
endfunction()

# sse_cluster_install_plugin(<target> [DIRECTORIES <folder>...]): makes `cmake --install` copy the plugin into the prefix,
# together with the shared libraries that it needs, except the C and C++ runtime and those that this project builds.
# DIRECTORIES are searched for libraries that are not in the system's folders.
function(sse_cluster_install_plugin target)
  install(TARGETS ${target}
    RUNTIME_DEPENDENCIES ${ARGN}
      PRE_EXCLUDE_REGEXES "^ld-linux" "^lib(c|m|dl|rt|pthread|resolv|gcc_s|stdc[+][+])[.]so"
    LIBRARY DESTINATION .)
endfunction()
