# Composes the Lua scripts. Each file in lua/ is one script. Redis has no `require`, so a line `--#include PATH` is
# replaced with that file, which cannot include others. Lines that start with `---` are documentation, and are not sent
# to Redis.
#
# `cmake -Dout=FOLDER -P Lua.cmake` writes the composed scripts to FOLDER. `scripts/lint luacheck` checks those files,
# and the line numbers in Redis's error messages refer to them.
cmake_policy(VERSION 3.25)

# sse_compose_lua(<path> <variable>): stores the text that Redis receives for the script at <path>.
function(sse_compose_lua path variable)
  cmake_path(GET path PARENT_PATH folder)
  file(READ ${path} text)
  file(STRINGS ${path} directives REGEX "^--#include ")
  foreach(directive ${directives})
    string(REPLACE "--#include " "${folder}/" included_path "${directive}")
    file(READ ${included_path} included)
    string(REPLACE "${directive}\n" "${included}" text "${text}")
  endforeach()
  # The extra line break lets the pattern match the first line too.
  string(REGEX REPLACE "\n---[^\n]*" "" text "\n${text}")
  string(SUBSTRING "${text}" 1 -1 text)
  set(${variable} "${text}" PARENT_SCOPE)
endfunction()

# sse_embed_lua(<target>): generates transport/redis/embedded_lua.h, in which `lua::NAME` is the script lua/NAME.lua.
# The header is written while configuring, because clang-tidy reads it without a build.
function(sse_embed_lua target)
  file(GLOB scripts CONFIGURE_DEPENDS lua/*.lua)
  file(GLOB libraries CONFIGURE_DEPENDS lua/lib/*.lua)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${scripts} ${libraries})
  set(constants "")
  foreach(path ${scripts})
    cmake_path(GET path STEM name)
    sse_compose_lua(${path} text)
    string(APPEND constants "inline constexpr const char* ${name} = R\"embedded(${text})embedded\";\n")
  endforeach()
  file(CONFIGURE OUTPUT embedded/transport/redis/embedded_lua.h @ONLY
    CONTENT "#pragma once\nnamespace sse::redis::lua {\n@constants@}  // namespace sse::redis::lua\n")
  target_include_directories(${target} SYSTEM PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/embedded)
endfunction()

if(CMAKE_SCRIPT_MODE_FILE)
  if(NOT out)
    message(FATAL_ERROR "usage: cmake -Dout=FOLDER -P Lua.cmake")
  endif()
  file(GLOB scripts ${CMAKE_CURRENT_LIST_DIR}/lua/*.lua)
  foreach(path ${scripts})
    cmake_path(GET path FILENAME name)
    sse_compose_lua(${path} text)
    file(WRITE ${out}/${name} "${text}")
  endforeach()
endif()
