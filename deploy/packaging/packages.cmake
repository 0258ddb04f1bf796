# SPDX-License-Identifier: Apache-2.0
# Debian packages, one per install component: cpack --config build/release/CPackConfig.cmake
set(packaging ${CMAKE_CURRENT_LIST_DIR})

# These files belong to the packages alone; a plain `cmake --install` leaves them out.
install(FILES ${packaging}/souk.service DESTINATION lib/systemd/system
        COMPONENT server EXCLUDE_FROM_ALL)
install(FILES ${packaging}/soukd.yaml ${packaging}/admin.env DESTINATION /etc/souk
        COMPONENT server EXCLUDE_FROM_ALL)
install(FILES deploy/monitoring/alerts.yaml deploy/monitoring/dashboard.json
        DESTINATION ${CMAKE_INSTALL_DATADIR}/souk/monitoring COMPONENT server EXCLUDE_FROM_ALL)

# The API, for generating stubs in any language.
install(DIRECTORY proto/souk/v1 DESTINATION ${CMAKE_INSTALL_DATADIR}/souk/proto/souk
        COMPONENT cli EXCLUDE_FROM_ALL FILES_MATCHING PATTERN *.proto)

function(souk_package component name section description)
  string(TOUPPER ${component} key)
  set(CPACK_DEBIAN_${key}_PACKAGE_NAME ${name} PARENT_SCOPE)
  set(CPACK_DEBIAN_${key}_PACKAGE_SECTION ${section} PARENT_SCOPE)
  set(CPACK_DEBIAN_${key}_DESCRIPTION ${description} PARENT_SCOPE)
  install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${name} RENAME copyright
          COMPONENT ${component} EXCLUDE_FROM_ALL)
endfunction()

set(library libsouk${PROJECT_VERSION_MAJOR})
souk_package(server souk-server database "The server soukd, its systemd unit and alert rules.")
souk_package(cli souk-cli database "The command line souk, its demo and the API proto files.")
souk_package(library ${library} libs "The C client library.")
souk_package(development libsouk-dev libdevel "Headers and static build of the C client library.")
set(CPACK_COMPONENTS_ALL server cli library development)

set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS "passwd, souk-cli, tzdata")
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA ${packaging}/server/conffiles
    ${packaging}/server/postinst ${packaging}/server/prerm ${packaging}/server/postrm)
set(CPACK_DEBIAN_CLI_PACKAGE_DEPENDS tzdata)
set(CPACK_DEBIAN_CLI_PACKAGE_RECOMMENDS python3)
set(CPACK_DEBIAN_CLI_PACKAGE_SUGGESTS souk-server)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS "${library} (= ${PROJECT_VERSION})")

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "The Souk authors" CACHE STRING "Maintainer of the packages")
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR}/packages)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS_POLICY ">=")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
