# cmake -Dfolder=core/web -Dout=FILE.cc -P: makes the documents that the node serves as they are (core/web/documents.h),
# each one text from several files. Pages get a Content-Security-Policy that names the hashes of the very style and script
# that are in them.
# JavaScript is embedded unchanged from core/web/generated, which scripts/generate/bundles.mjs writes.

# hash_of(<variable> <text>): its SHA-256 in base64, from 64 hexadecimal digits: three of them are two characters.
function(hash_of variable text)
  set(letters ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/)
  string(SHA256 digits "${text}")
  string(APPEND digits 00)
  set(hash "")
  foreach(at RANGE 0 63 3)
    string(SUBSTRING ${digits} ${at} 3 three)
    math(EXPR high "0x${three} >> 6")
    math(EXPR low "0x${three} & 63")
    foreach(index ${high} ${low})
      string(SUBSTRING ${letters} ${index} 1 letter)
      string(APPEND hash ${letter})
    endforeach()
  endforeach()
  # 32 bytes are 43 characters and a filler.
  string(SUBSTRING ${hash} 0 43 hash)
  set(${variable} "'sha256-${hash}='" PARENT_SCOPE)
endfunction()

# joined(<variable> <file>...): the texts of these files.
function(joined variable)
  set(all "")
  foreach(file ${ARGN})
    file(READ ${folder}/${file} text)
    string(APPEND all "${text}")
  endforeach()
  set(${variable} "${all}" PARENT_SCOPE)
endfunction()

set(documents "")

# document(<name> <type> <policy> <text>): a row of the C++ file.
function(document name type policy text)
  string(SHA256 tag "${text}")
  string(SUBSTRING ${tag} 0 16 tag)
  # Compilers need not take a string literal of more than 64 KiB. A list of characters has no such limit.
  string(HEX "${text}" digits)
  string(REGEX REPLACE "(..)" "'\\\\x\\1',\n" characters "${digits}")
  string(APPEND documents "
constexpr char k${name}Text[] = {${characters}};
constinit const Document k${name} = {{k${name}Text, sizeof(k${name}Text)}, \"${type}\", \"${policy}\", R\"(\"${tag}\")\"};
")
  set(documents "${documents}" PARENT_SCOPE)
endfunction()

# page(<name> <page> <style> <script>): a document of HTML, where @STYLE@ and @SCRIPT@ stand for these texts.
function(page name page style script)
  # Remove indentation and blank lines from the HTML and CSS.
  foreach(text style page)
    string(REGEX REPLACE "\n[\n ]+" "\n" ${text} "${${text}}")
  endforeach()
  set(policy "default-src 'none'; ")
  if(script)
    hash_of(hash "${script}")
    string(APPEND policy "script-src ${hash}; ")
  endif()
  hash_of(hash "${style}")
  string(APPEND policy "style-src ${hash}; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'")
  string(REPLACE "@STYLE@" "${style}" page "${page}")
  string(REPLACE "@SCRIPT@" "${script}" page "${page}")
  document(${name} "text/html; charset=utf-8" "${policy}" "${page}")
  set(documents "${documents}" PARENT_SCOPE)
endfunction()

joined(html console/page.html)
joined(style colors.css console/page.css)
joined(script generated/console.js)
page(ConsolePage "${html}" "${style}" "${script}")

joined(html start/page.html)
joined(style colors.css start/page.css)
if(manual)
  string(REPLACE "<b>Manual</b> The manual is in the <code>docs/</code> folder of the source."
    "<a href=\"${manual}\">Manual</a> Guides and reference." html "${html}")
endif()
foreach(name StartPage StartPageWithConsole)
  # Of two paragraphs the one that holds.
  if(name STREQUAL StartPage)
    string(REGEX REPLACE "\n[^\n]* data-console=\"on\"[^\n]*" "" text "${html}")
  else()
    string(REGEX REPLACE "\n[^\n]* data-console=\"off\"[^\n]*" "" text "${html}")
  endif()
  string(REGEX REPLACE " data-console=\"[a-z]+\"" "" text "${text}")
  page(${name} "${text}" "${style}" "")
endforeach()

joined(module generated/events.js)
document(EventsModule "text/javascript; charset=utf-8" "" "${module}")

joined(routes openapi.json)
document(OpenApi "application/json" "" "${routes}")

file(WRITE ${out} "// Made by cmake/Documents.cmake.
#include \"web/documents.h\"

namespace sse::web {
${documents}
}  // namespace sse::web
")
