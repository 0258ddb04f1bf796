# SPDX-License-Identifier: Apache-2.0
# souk. All but main and the table of commands is a library, so that tests can link it.

# soukd reads manifests too.
set(manifest_sources core/text.c manifest/manifest.c manifest/manifest_cluster.c)
souk_library(souk_manifest
  SOURCES ${manifest_sources}
  PUBLIC souk_base PkgConfig::JANSSON
  PRIVATE PkgConfig::YAML)

souk_sources(sources)
list(REMOVE_ITEM sources ${manifest_sources})

# Commands parse options, wait for the server and print, so optimizing them only lengthens the build.
set(command_sources ${sources})
list(FILTER command_sources INCLUDE REGEX "^(backup|commands|manifest|views)/")
list(REMOVE_ITEM sources ${command_sources})
add_library(souk_commands OBJECT ${command_sources})
target_compile_options(souk_commands PRIVATE -Og)
souk_unity(souk_commands)

souk_library(souk_cli
  SOURCES ${sources} $<TARGET_OBJECTS:souk_commands>
  PUBLIC souk_client souk_manifest souk_base PkgConfig::JANSSON
  PRIVATE souk_admin souk_backup PkgConfig::YAML PkgConfig::SMARTCOLS PkgConfig::LIBARCHIVE PkgConfig::LIBCRYPTO
          PkgConfig::EXPAT ZLIB::ZLIB PkgConfig::RDKAFKA ${CSV_LIBRARY} ${UTF8PROC_LIBRARY})
get_target_property(libraries souk_cli LINK_LIBRARIES)
target_link_libraries(souk_commands PRIVATE ${libraries})
souk_program(souk SOURCES main.c LINKS souk_cli)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME cli)
install(TARGETS souk RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})

# What souk writes about itself, and the demo that it starts.
if(NOT SOUK_SANITIZE AND NOT SOUK_FUZZ)
  set(SOUK_PAGES ${CMAKE_CURRENT_BINARY_DIR}/souk.1 ${CMAKE_CURRENT_BINARY_DIR}/souk.bash
                 ${CMAKE_CURRENT_BINARY_DIR}/_souk)
  add_custom_command(
    OUTPUT ${SOUK_PAGES}
    COMMAND souk manual > souk.1
    COMMAND souk completion > souk.bash
    COMMAND souk completion zsh > _souk
    DEPENDS souk COMMENT "man page and completion of souk")
  add_custom_target(souk_pages ALL DEPENDS ${SOUK_PAGES})
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/souk.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/souk.bash
          DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME souk)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/_souk DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions)
endif()
install(PROGRAMS ${CMAKE_SOURCE_DIR}/deploy/demo DESTINATION ${CMAKE_INSTALL_DATADIR}/souk)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/deploy/tour DESTINATION ${CMAKE_INSTALL_DATADIR}/souk
        FILES_MATCHING PATTERN *.py PATTERN *.html PATTERN *.js PATTERN __pycache__ EXCLUDE)
