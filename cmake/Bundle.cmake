# Run when a tarball is made: adds the libraries that the executable needs. Of all that is then in the tarball it adds
# the licences, and a list in the format of CycloneDX. cmake/Tarball.cmake sets the variables that are only read here.
cmake_minimum_required(VERSION 3.25)
set(prefix "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}")
set(documents ${prefix}/share/doc/sse-cluster)
file(MAKE_DIRECTORY ${prefix}/${libraries} ${documents}/licences)

# output_of(<variable> <command>...)
function(output_of variable)
  execute_process(COMMAND ${ARGN} OUTPUT_VARIABLE output OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  set(${variable} "${output}" PARENT_SCOPE)
endfunction()

# license_of(<variable> <Debian source package>): its SPDX expression in packaging/licenses.txt. Other Debian releases
# bring in libraries that the table lacks. For those, the expression refers to the copyright file.
function(license_of variable source)
  file(STRINGS ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../packaging/licenses.txt rows REGEX "^[^#]")
  foreach(row ${rows})
    string(REGEX MATCH "^([^ ]+) (.+)$" ignored "${row}")
    set(expression "${CMAKE_MATCH_2}")
    if(source MATCHES "^${CMAKE_MATCH_1}$")
      set(${variable} "${expression}" PARENT_SCOPE)
      return()
    endif()
  endforeach()
  message(WARNING "packaging/licenses.txt: expected a row for ${source}, found none; add one before you publish")
  string(REPLACE "+" "-" source ${source})
  set(${variable} LicenseRef-unlisted-${source} PARENT_SCOPE)
endfunction()

# add_component(<name> <version> <SPDX expression> <package URL>): a row of the list.
function(add_component name version license url)
  string(REPLACE "+" "%2B" url ${url})
  string(CONFIGURE [[{"type": "library", "name": "@name@", "version": "@version@", "purl": "@url@",
     "licenses": [{"expression": "@license@"}],
     "externalReferences": [{"type": "license", "url": "licences/@name@"}]}]] row @ONLY)
  set_property(GLOBAL APPEND PROPERTY components "${row}")
endfunction()

# add_debian_package(<root> <pattern>): the package of the Debian in that folder that has such a file.
function(add_debian_package root pattern)
  set(query dpkg-query --admindir=${root}/var/lib/dpkg)
  output_of(owner ${query} --search ${pattern})
  string(REGEX MATCH "^[^:, ]+(:[a-z0-9]+)?" owner "${owner}")
  output_of(fields ${query} --show [[--showformat=${Package} ${Version} ${Architecture} ${source:Package}]] ${owner})
  separate_arguments(fields)
  list(GET fields 0 name)
  add_debian_component(${root}/usr/share/doc/${name} ${fields})
endfunction()

# add_header_package(<folder of its documents>): a package that is installed, or that scripts/tools/unpack-headers has
# unpacked.
function(add_header_package folder)
  if(NOT EXISTS ${folder}/control)
    add_debian_package("" ${folder}/copyright)
    return()
  endif()
  file(STRINGS ${folder}/control fields)
  add_debian_component(${folder} ${fields})
endfunction()

function(add_debian_component folder name version processor source)
  file(COPY_FILE ${folder}/copyright ${documents}/licences/${name})
  cmake_host_system_information(RESULT system QUERY DISTRIB_ID)
  cmake_host_system_information(RESULT release QUERY DISTRIB_VERSION_ID)
  license_of(license ${source})
  add_component(${name} ${version} "${license}"
    "pkg:deb/${system}/${name}@${version}?arch=${processor}&distro=${system}-${release}&upstream=${source}")
endfunction()

# The packages of conda-forge that the C++ runtime is of.
function(add_conda_packages)
  file(GLOB records ${cxx_runtime}/conda-meta/*.json)
  foreach(file ${records})
    file(READ ${file} record)
    foreach(field name version build subdir license)
      string(JSON ${field} GET "${record}" ${field})
    endforeach()
    file(READ ${cxx_runtime}/share/licenses/gcc-libs/RUNTIME.LIBRARY.EXCEPTION exception)
    file(WRITE ${documents}/licences/${name}
      "A part of GCC ${version}, Copyright Free Software Foundation, Inc.\n${license}\n"
      "The GPL is in common-licenses/GPL-3.\n\n${exception}")
    add_component(${name} ${version} "${license}"
      "pkg:conda/${name}@${version}?build=${build}&channel=conda-forge&subdir=${subdir}")
  endforeach()
endfunction()

# The tables of the filter `schema`, which are in our source tree.
function(add_unicode_data)
  set(folder ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../plugins/filter/schema)
  file(STRINGS ${folder}/unicode_tables.h credit REGEX "Unicode Character Database")
  string(REGEX MATCH "[0-9]+\\.[0-9]+" version "${credit}")
  file(COPY_FILE ${folder}/unicode-license.txt ${documents}/licences/unicode-data)
  add_component(unicode-data ${version} Unicode-3.0 "pkg:generic/unicode-data@${version}")
endfunction()

# Each is one file with the name that it is asked for by: wheels and npm's packages cannot hold links.
function(add_shared_libraries)
  file(GET_RUNTIME_DEPENDENCIES EXECUTABLES ${executable} RESOLVED_DEPENDENCIES_VAR needed
    DIRECTORIES ${sysroot}/usr/lib/${architecture} ${sysroot}/lib/${architecture}
    PRE_EXCLUDE_REGEXES "^ld-linux" "^lib(c|m|dl|rt|pthread|resolv)\\.so")
  foreach(library ${needed})
    cmake_path(GET library FILENAME name)
    if(cxx_runtime AND EXISTS ${cxx_runtime}/lib/${name})
      set(library ${cxx_runtime}/lib/${name})
    else()
      add_debian_package("${sysroot}" */${architecture}/${name})
    endif()
    output_of(ignored ${strip} --strip-unneeded -o ${prefix}/${libraries}/${name} ${library})
  endforeach()
endfunction()

function(add_archives)
  file(STRINGS ${link_map} lines REGEX "^LOAD /.*\\.a$")
  foreach(line ${lines})
    string(REPLACE "LOAD " "" archive ${line})
    output_of(archive realpath ${archive})
    string(FIND ${archive} "${sysroot}/" at)
    if(sysroot AND at EQUAL 0)
      string(REPLACE ${sysroot} "" archive ${archive})
      add_debian_package(${sysroot} ${archive})
    else()
      add_debian_package("" ${archive})
    endif()
  endforeach()
endfunction()

function(write_list)
  get_property(components GLOBAL PROPERTY components)
  list(REMOVE_DUPLICATES components)
  list(SORT components)
  list(JOIN components ",\n    " components)
  file(CONFIGURE OUTPUT ${documents}/sbom.cdx.json @ONLY CONTENT [[{
  "bomFormat": "CycloneDX",
  "specVersion": "1.6",
  "version": 1,
  "metadata": {
    "component": {"type": "application", "name": "sse-cluster", "version": "@version@", "licenses": [{"expression": "MIT"}]}
  },
  "components": [
    @components@
  ]
}
]])
endfunction()

add_shared_libraries()
add_archives()
# Libraries that are only headers leave no trace in the linker's map.
add_debian_package("${sysroot}" */boost/version.hpp)
add_debian_package("${sysroot}" */nlohmann/json.hpp)
add_header_package(${valijson_documents})
add_unicode_data()
if(cxx_runtime)
  add_conda_packages()
endif()
# Debian's notes refer to these for the full texts.
file(COPY /usr/share/common-licenses DESTINATION ${documents}/licences)
write_list()
