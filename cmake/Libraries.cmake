# The libraries of the node itself. All that are missing are named at once. A plugin looks for its own in its folder.

# sse_find_library(<prefix> <name> <header>): for a library without a usable CMake package. Sets <prefix>_FOUND,
# <prefix>_INCLUDE_DIR and <prefix>_LIBRARY, which with SSE_STATIC_PLUGINS is the archive where there is one.
function(sse_find_library prefix name header)
  set(names ${name})
  if(SSE_STATIC_PLUGINS)
    list(PREPEND names lib${name}.a)
  endif()
  find_library(${prefix}_LIBRARY NAMES ${names})
  find_path(${prefix}_INCLUDE_DIR ${header})
  set(${prefix}_FOUND OFF PARENT_SCOPE)
  if(${prefix}_LIBRARY AND ${prefix}_INCLUDE_DIR)
    set(${prefix}_FOUND ON PARENT_SCOPE)
  endif()
endfunction()

# What Debian has as archives becomes a part of the one executable too; Poco, OpenSSL and prometheus-cpp do not.
set(Boost_USE_STATIC_LIBS ${SSE_STATIC_PLUGINS})
find_package(Boost 1.74 CONFIG QUIET COMPONENTS program_options filesystem)
find_package(Poco QUIET COMPONENTS Foundation Net)
find_package(prometheus-cpp QUIET COMPONENTS core)
find_package(nlohmann_json QUIET GLOBAL)
find_package(OpenSSL QUIET)
find_package(ZLIB 1.2.12 QUIET)
sse_find_library(NGHTTP2 nghttp2 nghttp2/nghttp2.h)
sse_find_library(RE2 re2 re2/re2.h)
# The headers of a newer RE2 call abseil, and only pkg-config knows which parts of it. It is asked once:
# pkg_check_modules asks a dozen questions, which take 40 s with abseil's many parts.
find_package(PkgConfig QUIET)
if(PKG_CONFIG_FOUND)
  get_filename_component(re2_folder ${RE2_LIBRARY} DIRECTORY)
  execute_process(
    COMMAND ${CMAKE_COMMAND} -E env --modify PKG_CONFIG_PATH=path_list_prepend:${re2_folder}/pkgconfig
      ${PKG_CONFIG_EXECUTABLE} --libs re2
    OUTPUT_VARIABLE re2_flags ERROR_QUIET)
  separate_arguments(RE2_DEPENDENCIES UNIX_COMMAND "${re2_flags}")
  list(FILTER RE2_DEPENDENCIES INCLUDE REGEX "^-L|^-l(absl|icu)")
  list(REMOVE_DUPLICATES RE2_DEPENDENCIES)
endif()

set(missing "")
foreach(row
    "Boost;Boost 1.74 or newer, with program_options and filesystem"
    "Poco;Poco, with Foundation and Net"
    "prometheus-cpp;prometheus-cpp"
    "nlohmann_json;nlohmann_json"
    "OpenSSL;OpenSSL"
    "ZLIB;zlib 1.2.12 or newer"
    "NGHTTP2;nghttp2"
    "RE2;RE2"
    "PKG_CONFIG;pkg-config")
  list(POP_FRONT row package)
  if(NOT ${package}_FOUND)
    string(APPEND missing "  ${row}\n")
  endif()
endforeach()
if(missing)
  message(FATAL_ERROR "These libraries are missing:\n${missing}Install them with their headers, or name their folder "
    "in CMAKE_PREFIX_PATH. scripts/packages has the names that Debian gives them.")
endif()
