# A room is a folder, a target and a namespace of one name: core/<room>, sse_<room>, sse::<room>.

# What a publish runs through. GCC inlines less where a room is one unit, which is 5 % of the instructions of a publish.
set(SSE_HOT_ROOMS api publish channel http server CACHE STRING "rooms whose files are compiled apart in Release")

# sse_room(<room> [ROOMS <room>...] [LIBRARIES <target>...]): a core module from all *.cc below its folder.
function(sse_room room)
  cmake_parse_arguments(ARG "" "" "ROOMS;LIBRARIES" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  add_library(sse_${room} STATIC ${sources})
  target_include_directories(sse_${room} PUBLIC ${CMAKE_SOURCE_DIR}/core)
  target_link_libraries(sse_${room} PUBLIC sse_sdk)
  foreach(other ${ARG_ROOMS})
    target_link_libraries(sse_${room} PUBLIC sse_${other})
  endforeach()
  target_link_libraries(sse_${room} PUBLIC ${ARG_LIBRARIES})
  if(room IN_LIST SSE_HOT_ROOMS AND CMAKE_BUILD_TYPE STREQUAL "Release")
    set_target_properties(sse_${room} PROPERTIES UNITY_BUILD OFF)
  endif()
endfunction()

# sse_plugin_needs(<variable> <library>): leaves out the plugin of this folder unless the variable is true. A macro, so
# that it returns from the folder's CMakeLists.txt.
macro(sse_plugin_needs found library)
  if(NOT ${found})
    file(RELATIVE_PATH plugin ${CMAKE_SOURCE_DIR}/plugins ${CMAKE_CURRENT_SOURCE_DIR})
    if(SSE_ALL_PLUGINS OR SSE_PACKAGES)
      message(SEND_ERROR "${plugin}: expected the library ${library}, found none; a release has all plugins, so install it")
    else()
      message(STATUS "The plugin ${plugin} is left out: its library ${library} is missing")
    endif()
    return()
  endif()
endmacro()

# sse_plugin(<kind> <name> [COMPONENT <name>] [LIBRARIES <target>...]): the library <kind>-<name>.so from all *.cc below
# the folder, or, with SSE_STATIC_PLUGINS, a part of the executable. Its code without plugin.cc is also a library that
# tests link. With a component it is a Debian package of its own.
function(sse_plugin kind name)
  cmake_parse_arguments(ARG "" COMPONENT LIBRARIES ${ARGN})
  if(NOT ARG_COMPONENT)
    set(ARG_COMPONENT runtime)
  endif()
  set(behaviour sse_plugin_${kind}_${name}_code)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  list(REMOVE_ITEM sources ${CMAKE_CURRENT_SOURCE_DIR}/plugin.cc)
  if(sources)
    add_library(${behaviour} STATIC ${sources})
    set(scope PUBLIC)
  else()
    add_library(${behaviour} INTERFACE)
    set(scope INTERFACE)
  endif()
  target_include_directories(${behaviour} ${scope} ${CMAKE_SOURCE_DIR}/plugins)
  target_link_libraries(${behaviour} ${scope} sse_sdk ${ARG_LIBRARIES})

  if(SSE_STATIC_PLUGINS)
    add_library(sse_plugin_${kind}_${name} OBJECT plugin.cc)
    target_compile_definitions(sse_plugin_${kind}_${name} PRIVATE SSE_PLUGIN_SYMBOL=sse_plugin_${kind}_${name})
    set_property(GLOBAL APPEND PROPERTY SSE_STATIC_PLUGINS sse_plugin_${kind}_${name})
    target_link_libraries(sse_plugin_${kind}_${name} PUBLIC ${behaviour})
  else()
    add_library(sse_plugin_${kind}_${name} MODULE plugin.cc)
    set_target_properties(sse_plugin_${kind}_${name} PROPERTIES
      PREFIX "" OUTPUT_NAME ${kind}-${name}
      LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/plugins)
    target_link_libraries(sse_plugin_${kind}_${name} PRIVATE ${behaviour})
    install(TARGETS sse_plugin_${kind}_${name} LIBRARY DESTINATION lib/sse-cluster/plugins COMPONENT ${ARG_COMPONENT})
    set_property(GLOBAL APPEND PROPERTY SSE_PLUGINS sse_plugin_${kind}_${name})
  endif()
endfunction()

# sse_test_options(<target>): how tests are compiled. They are compiled for longer than they run.
function(sse_test_options target)
  target_compile_options(${target} PRIVATE -O0 -U_FORTIFY_SOURCE)
  target_compile_definitions(${target} PRIVATE DOCTEST_CONFIG_NO_TRY_CATCH_IN_ASSERTS)
endfunction()

# sse_has_timing_cases(<variable> <source>...): whether a source has a test case in the doctest suite "timing".
function(sse_has_timing_cases variable)
  set(${variable} FALSE PARENT_SCOPE)
  foreach(source ${ARGN})
    file(STRINGS ${source} uses REGEX [[test_suite\("timing"\)]])
    if(uses)
      set(${variable} TRUE PARENT_SCOPE)
    endif()
  endforeach()
endfunction()

# sse_tests(<name> <folder> LIBRARIES <target>... [ARGUMENTS <text>...]): one doctest program from all *.cc below a
# folder, and one ctest entry. Cases marked with doctest::test_suite("timing") assert speed and need an idle machine,
# so they get the entry <name>_timing instead. Run CMake again after marking the first case of a program.
function(sse_tests name folder)
  cmake_parse_arguments(ARG "" "" "LIBRARIES;ARGUMENTS" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*.cc)
  if(NOT sources)
    return()
  endif()
  add_executable(test_${name} ${sources})
  target_include_directories(test_${name} PRIVATE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/tests)
  sse_test_options(test_${name})
  set_property(GLOBAL APPEND PROPERTY SSE_UNOPTIMIZED_TESTS test_${name})
  set_property(GLOBAL APPEND PROPERTY SSE_TEST_PROGRAMS test_${name})
  target_link_libraries(test_${name} PRIVATE ${ARG_LIBRARIES} sse_conformance sse_test_main)
  sse_has_timing_cases(has_timing_cases ${sources})
  if(has_timing_cases)
    add_test(NAME ${name}_timing COMMAND test_${name} --test-suite=timing --no-skipped-summary)
    # doctest adds the short option to a --test-suite-exclude in ARGUMENTS, whereas a second long one would replace it.
    list(APPEND ARG_ARGUMENTS -tse=timing)
  endif()
  add_test(NAME ${name} COMMAND test_${name} ${ARG_ARGUMENTS})
endfunction()
