sse_room(web ROOMS server http cluster base LIBRARIES nlohmann_json::nlohmann_json)

set(SSE_SITE_URL "$ENV{SSE_SITE_URL}" CACHE STRING "Where the manual is published; the start page links to it")

# The web pages and scripts are embedded in a generated source file, which is regenerated when one of them changes.
file(GLOB parts CONFIGURE_DEPENDS colors.css openapi.json console/page.html console/page.css generated/* start/*)
set(made ${CMAKE_CURRENT_BINARY_DIR}/made_documents.cc)
set(maker ${CMAKE_SOURCE_DIR}/cmake/Documents.cmake)
add_custom_command(OUTPUT ${made}
  COMMAND ${CMAKE_COMMAND} -Dfolder=${CMAKE_CURRENT_SOURCE_DIR} -Dout=${made} -Dmanual=${SSE_SITE_URL} -P ${maker}
  DEPENDS ${parts} ${maker} VERBATIM)
target_sources(sse_web PRIVATE ${made})
