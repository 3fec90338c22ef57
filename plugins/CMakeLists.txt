# Each plugin is in a folder KIND/NAME. plugins/example is not built here: a test builds it against the installed SDK.
file(GLOB plugins CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  ${CMAKE_CURRENT_SOURCE_DIR}/*/*/CMakeLists.txt)
foreach(plugin ${plugins})
  get_filename_component(folder ${plugin} DIRECTORY)
  add_subdirectory(${folder})
endforeach()
