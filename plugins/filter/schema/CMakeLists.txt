# valijson consists only of headers, so a cross build uses this system's copy.
find_path(VALIJSON_INCLUDE_DIR valijson/validator.hpp NO_CMAKE_FIND_ROOT_PATH
  PATHS ${CMAKE_SOURCE_DIR}/build/headers/include /usr/local/include /usr/include)
sse_plugin_needs(VALIJSON_INCLUDE_DIR valijson)
# The link exposes valijson without the headers next to it, which may be for another processor.
set(headers ${CMAKE_CURRENT_BINARY_DIR}/include)
file(MAKE_DIRECTORY ${headers})
file(CREATE_LINK ${VALIJSON_INCLUDE_DIR}/valijson ${headers}/valijson SYMBOLIC)

sse_plugin(filter schema LIBRARIES ${RE2_LIBRARY} ${RE2_DEPENDENCIES})
target_include_directories(sse_plugin_filter_schema_code SYSTEM PRIVATE ${headers} ${RE2_INCLUDE_DIR})
# The only file that includes valijson takes longer to compile than all others together.
set_source_files_properties(validator.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# valijson's licence requires its notice in every binary distribution.
cmake_path(GET VALIJSON_INCLUDE_DIR PARENT_PATH prefix)
set(documents ${prefix}/share/doc/libvalijson-dev)
install(FILES ${documents}/copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/sse-cluster/valijson COMPONENT runtime
  OPTIONAL)
install(CODE "set(valijson_documents \"${documents}\")" COMPONENT runtime) # for cmake/Bundle.cmake

# So does the license of the data in unicode_tables.h.
install(FILES unicode-license.txt DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/sse-cluster/unicode-data RENAME copyright
  COMPONENT runtime)
