# sse_embed_plugin_templates(<target>): generates plugin_templates.h, which has the files that `sse-cluster new-plugin`
# writes. They are a part of the executable, so that the command works in every distribution.
function(sse_embed_plugin_templates target)
  set(rows "")
  foreach(folder example example-auth example-filter example-http example-input example-protocol example-transport
      template)
    file(GLOB paths CONFIGURE_DEPENDS LIST_DIRECTORIES false ${PROJECT_SOURCE_DIR}/plugins/${folder}/*)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${paths})
    foreach(path ${paths})
      cmake_path(GET path FILENAME name)
      file(READ ${path} text)
      string(REPLACE "@VERSION@" ${PROJECT_VERSION} text "${text}")
      string(APPEND rows "    {\"${folder}\", \"${name}\", R\"embedded(${text})embedded\"},\n")
    endforeach()
  endforeach()
  file(CONFIGURE OUTPUT embedded/plugin_templates.h @ONLY CONTENT [[#pragma once
#include <string_view>
namespace sse::command {
struct TemplateFile {
  std::string_view folder;
  std::string_view name;
  std::string_view text;
};
inline constexpr TemplateFile kTemplateFiles[] = {
@rows@};
}  // namespace sse::command
]])
  target_include_directories(${target} SYSTEM PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/embedded)
endfunction()
