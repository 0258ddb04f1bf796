# SPDX-License-Identifier: Apache-2.0
# Layer 5: HTTP for the operator.

set(type.html text/html)
set(type.css text/css)
set(type.js text/javascript)
set(type.svg image/svg+xml)
file(GLOB files CONFIGURE_DEPENDS web/*.html web/*.css web/*.js web/*.svg)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${files})
foreach(file ${files})
  get_filename_component(name ${file} NAME)
  get_filename_component(extension ${file} LAST_EXT)
  string(MAKE_C_IDENTIFIER ${name} array)
  file(READ ${file} bytes HEX)
  string(REGEX REPLACE "(..)" "0x\\1," bytes ${bytes})
  string(APPEND CONSOLE_ARRAYS "static const unsigned char ${array}[] = {${bytes}};\n")
  string(APPEND CONSOLE_ROWS
         "    {\"/${name}\", \"${type${extension}}; charset=utf-8\", ${array}, sizeof ${array}},\n")
endforeach()
configure_file(console_files.c.in console_files.c @ONLY)

souk_library(souk_admin
  SOURCES admin.c console.c ${CMAKE_CURRENT_BINARY_DIR}/console_files.c
  PUBLIC souk_base
  PRIVATE souk_client souk_http_host PkgConfig::MICROHTTPD)
