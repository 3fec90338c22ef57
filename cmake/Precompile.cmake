# With SSE_PRECOMPILE, the headers of the standard library and of nlohmann_json are parsed once instead of once for each
# target. Include this file last: it applies to the targets that exist by then. The presets `debug` and `clang` leave
# it off, so they still check that each file includes what it uses.
if(NOT SSE_PRECOMPILE)
  return()
endif()

set(common_headers
  <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque> <filesystem> <functional> <list> <map>
  <memory> <mutex> <optional> <random> <set> <span> <string> <string_view> <thread> <unordered_map> <variant> <vector>
  <nlohmann/json.hpp>)

# A precompiled header is valid only under the same macros of the C library, and Poco's targets define some of those.
get_target_property(libc_macros Poco::Foundation INTERFACE_COMPILE_DEFINITIONS)
list(FILTER libc_macros INCLUDE REGEX "^_")

# precompiled_header(<name> <header>...): a target whose only job is to compile these headers for others.
function(precompiled_header name)
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/empty.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/empty.cc)
  target_link_libraries(${name} PRIVATE nlohmann_json::nlohmann_json)
  target_compile_definitions(${name} PRIVATE ${libc_macros})
  target_precompile_headers(${name} PRIVATE ${ARGN})
  # Clang writes absolute paths into the result, so ccache must not hand it to another checkout. Without timestamps, it
  # is the same each time in this checkout, and ccache can still cache the files that use it.
  if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
    set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "")
    target_compile_options(${name} PRIVATE "SHELL:-Xclang -fno-pch-timestamp")
  endif()
endfunction()

# use_precompiled_header(<name> <target>...)
function(use_precompiled_header name)
  foreach(target ${ARGN})
    target_compile_definitions(${target} PRIVATE ${libc_macros})
    target_precompile_headers(${target} REUSE_FROM ${name})
    # libstdc++ turns off these false warnings with pragmas, which GCC drops from a precompiled header (its bug 64117).
    target_compile_options(${target} PRIVATE
      "$<$<CXX_COMPILER_ID:GNU>:-Wno-stringop-overflow;-Wno-stringop-overread;-Wno-array-bounds>")
  endforeach()
endfunction()

# compiled_targets(<variable> <folder>): appends the targets with sources of that folder and of those below it.
function(compiled_targets variable folder)
  get_directory_property(targets DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    if(NOT type MATCHES "INTERFACE_LIBRARY|UTILITY")
      list(APPEND ${variable} ${target})
    endif()
  endforeach()
  get_directory_property(folders DIRECTORY ${folder} SUBDIRECTORIES)
  foreach(each ${folders})
    compiled_targets(${variable} ${each})
  endforeach()
  set(${variable} ${${variable}} PARENT_SCOPE)
endfunction()

set(product "")
compiled_targets(product ${CMAKE_SOURCE_DIR}/core)
compiled_targets(product ${CMAKE_SOURCE_DIR}/plugins)
if(TARGET test_runs_simulator) # the simulators are optimized like the product
  list(APPEND product test_runs_simulator test_values_simulator)
endif()
precompiled_header(product_headers ${common_headers})
use_precompiled_header(product_headers ${product})

# The tests need a header of their own, because they are compiled without optimization.
get_property(test_programs GLOBAL PROPERTY SSE_UNOPTIMIZED_TESTS)
if(test_programs)
  precompiled_header(test_headers ${common_headers} <doctest/doctest.h>)
  sse_test_options(test_headers)
  use_precompiled_header(test_headers ${test_programs})
endif()
