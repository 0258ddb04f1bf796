# SPDX-License-Identifier: Apache-2.0
# Debian packages, one per install component: cpack --config build/release/CPackConfig.cmake
set(packaging ${CMAKE_CURRENT_LIST_DIR})

# These files belong to the packages alone; a plain `cmake --install` leaves them out.
install(FILES ${packaging}/souk.service ${packaging}/souk-backup.service ${packaging}/souk-backup.timer
              ${packaging}/souk-archive.service ${packaging}/souk-journal.service
        DESTINATION lib/systemd/system COMPONENT server EXCLUDE_FROM_ALL)
install(FILES ${packaging}/soukd.yaml ${packaging}/admin.env ${packaging}/backup.env DESTINATION /etc/souk
        COMPONENT server EXCLUDE_FROM_ALL)
install(FILES deploy/monitoring/alerts.yaml deploy/monitoring/dashboard.json
        DESTINATION ${CMAKE_INSTALL_DATADIR}/souk/monitoring COMPONENT server EXCLUDE_FROM_ALL)

# The API, for generating stubs in any language.
install(DIRECTORY proto/souk/v1 DESTINATION ${CMAKE_INSTALL_DATADIR}/souk/proto/souk
        COMPONENT cli EXCLUDE_FROM_ALL FILES_MATCHING PATTERN *.proto)

# The manual. Its links to ../proto work through a symbolic link.
set(manual ${CMAKE_INSTALL_DATADIR}/doc/souk-cli)
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/packaging)
file(CREATE_LINK ../../souk/proto ${CMAKE_BINARY_DIR}/packaging/proto SYMBOLIC)
install(DIRECTORY docs DESTINATION ${manual} COMPONENT cli EXCLUDE_FROM_ALL)
install(FILES README.md ${CMAKE_BINARY_DIR}/packaging/proto DESTINATION ${manual} COMPONENT cli EXCLUDE_FROM_ALL)

# A man page from the program's --help. That of souk comes from its table of commands.
function(souk_man_page program section component summary)
  set(page ${CMAKE_BINARY_DIR}/packaging/${program}.${section})
  add_custom_command(
    OUTPUT ${page}
    COMMAND ${program} --help | awk -v name=${program} -v section=${section} -v version=${PROJECT_VERSION}
            -v summary=${summary} -f ${packaging}/help_to_man.awk > ${page}
    DEPENDS ${program} ${packaging}/help_to_man.awk COMMENT "man page of ${program}" VERBATIM)
  add_custom_target(${program}_page DEPENDS ${page})
  add_dependencies(souk_pages ${program}_page)
  install(FILES ${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section} COMPONENT ${component})
endfunction()
if(TARGET souk_pages)
  souk_man_page(soukd 8 server "run a node of a Souk cluster")
  if(SOUK_BENCH)
    souk_man_page(souk-load 1 cli "generate load for a Souk cluster")
  endif()
endif()

set(SOUK_MAINTAINER "The Souk authors <souk@example.org>" CACHE STRING "Maintainer of the packages: NAME <ADDRESS>")
string(TIMESTAMP souk_package_date "%a, %d %b %Y %H:%M:%S +0000" UTC)
configure_file(${packaging}/changelog.in ${CMAKE_BINARY_DIR}/packaging/changelog @ONLY)

function(souk_package component name section description)
  string(TOUPPER ${component} key)
  set(CPACK_DEBIAN_${key}_PACKAGE_NAME ${name} PARENT_SCOPE)
  set(CPACK_DEBIAN_${key}_PACKAGE_SECTION ${section} PARENT_SCOPE)
  set(CPACK_DEBIAN_${key}_DESCRIPTION ${description} PARENT_SCOPE)
  install(FILES ${packaging}/copyright ${CMAKE_BINARY_DIR}/packaging/changelog
          DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${name} COMPONENT ${component} EXCLUDE_FROM_ALL)
endfunction()

set(library libsouk${PROJECT_VERSION_MAJOR})
souk_package(server souk-server database "The server soukd, its systemd units and alert rules.")
souk_package(cli souk-cli database "The command line souk, the manual, the demo and the API proto files.")
souk_package(library ${library} libs "The C client library.")
souk_package(development libsouk-dev libdevel "Headers and static build of the C client library.")
set(CPACK_COMPONENTS_ALL server cli library development)

set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS "passwd, souk-cli, tzdata")
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA ${packaging}/server/conffiles
    ${packaging}/server/postinst ${packaging}/server/prerm ${packaging}/server/postrm)
set(CPACK_DEBIAN_CLI_PACKAGE_DEPENDS tzdata)
set(CPACK_DEBIAN_CLI_PACKAGE_RECOMMENDS python3)
set(CPACK_DEBIAN_CLI_PACKAGE_SUGGESTS "souk-server, rclone")
set(CPACK_DEBIAN_LIBRARY_PACKAGE_CONTROL_EXTRA ${packaging}/library/triggers)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS "${library} (= ${PROJECT_VERSION})")

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT ${SOUK_MAINTAINER})
set(CPACK_DEBIAN_PACKAGE_SOURCE souk)
set(CPACK_PRE_BUILD_SCRIPTS ${packaging}/compress.cmake)
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR}/packages)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS_POLICY ">=")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
