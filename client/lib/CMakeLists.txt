# SPDX-License-Identifier: Apache-2.0
# libsouk: souk_client for our own programs, libsouk.so and libsouk.a for everybody's.

# The list behind souk_json_call. protoc-gen-grpc-c defines rpc_services_<file>.
file(GLOB api_protos CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR}/proto
     ${CMAKE_SOURCE_DIR}/proto/souk/v1/*.proto)
foreach(file ${api_protos} grpc/health/v1/health.proto)
  string(MAKE_C_IDENTIFIER rpc_services_${file} symbol)
  string(APPEND API_DECLARATIONS "extern const struct rpc_service *const ${symbol}[];\n")
  string(APPEND API_ENTRIES "    ${symbol},\n")
endforeach()
configure_file(api_files.c.in api_files.c @ONLY)

souk_sources(sources)
souk_library(souk_client
  SOURCES ${sources} ${CMAKE_CURRENT_BINARY_DIR}/api_files.c
  PUBLIC souk_base Threads::Threads
  PRIVATE souk_json souk_pack souk_stubs souk_rpc)
target_include_directories(souk_client PUBLIC ${CMAKE_SOURCE_DIR}/client/include)
target_compile_definitions(souk_client PRIVATE SOUK_VERSION="${PROJECT_VERSION}")

# libsouk.a: all of ours in one object in which only what SOUK_API marks can be seen, so
# that a program's own map_init or heap_push does not collide with ours.
if(NOT SOUK_SANITIZE AND NOT SOUK_FUZZ)
  set(SOUK_STATIC_PARTS souk_client souk_json souk_stubs souk_rpc souk_decode souk_pack souk_proto souk_base)
  set(SOUK_STATIC_FILES)
  foreach(part ${SOUK_STATIC_PARTS})
    list(APPEND SOUK_STATIC_FILES $<TARGET_FILE:${part}>)
  endforeach()
  set(SOUK_STATIC ${CMAKE_CURRENT_BINARY_DIR}/libsouk.a)
  add_custom_command(
    OUTPUT ${SOUK_STATIC}
    COMMAND ${CMAKE_LINKER} -r -o libsouk.o --whole-archive ${SOUK_STATIC_FILES}
    COMMAND ${CMAKE_OBJCOPY} --localize-hidden libsouk.o
    COMMAND ${CMAKE_COMMAND} -E rm -f ${SOUK_STATIC}
    COMMAND ${CMAKE_AR} rcs ${SOUK_STATIC} libsouk.o
    COMMAND ${CMAKE_COMMAND} -E rm -f libsouk.o
    DEPENDS ${SOUK_STATIC_PARTS} COMMENT "libsouk.a" VERBATIM)
  add_custom_target(souk_static ALL DEPENDS ${SOUK_STATIC})
  install(FILES ${SOUK_STATIC} DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT development)
endif()
