# Run when a tarball is made: what Debian says about the libraries in it and in the executable, one file a package.
# cmake/Tarball.cmake sets `libraries`, `architecture` and `link_map`.
set(prefix "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}")
set(folder ${prefix}/share/doc/sse-cluster/licences)

# Patterns for dpkg. Libraries that are only headers leave no trace in the linker's map.
set(files */boost/version.hpp */nlohmann/json.hpp)
file(GLOB bundled RELATIVE ${prefix}/${libraries} ${prefix}/${libraries}/*.so*)
foreach(library ${bundled})
  list(APPEND files */${architecture}/${library})
endforeach()
file(STRINGS ${link_map} archives REGEX "^LOAD /usr/.*\\.a$")
foreach(line ${archives})
  string(REPLACE "LOAD " "" archive ${line})
  file(REAL_PATH ${archive} archive)
  list(APPEND files ${archive})
endforeach()

find_program(dpkg dpkg-query REQUIRED)
file(MAKE_DIRECTORY ${folder})
list(REMOVE_DUPLICATES files)
foreach(pattern ${files})
  execute_process(COMMAND ${dpkg} --search ${pattern} OUTPUT_VARIABLE found COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCH "^[^:,]+" package "${found}")
  file(COPY_FILE /usr/share/doc/${package}/copyright ${folder}/${package})
endforeach()
