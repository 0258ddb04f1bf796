# SPDX-License-Identifier: Apache-2.0
# libsouk: souk_client for our own programs, libsouk.so and libsouk.a for everybody's.
souk_library(souk_client
  SOURCES balance.c call.c call_catalog.c call_cluster.c call_count.c call_customer.c call_hold.c
          call_location.c call_outcome.c call_product.c call_recommend.c call_stock.c client.c convert.c
          convert_recommend.c error.c retry.c source_stream.c stream_catalog.c stream_event.c stream_export.c stream_hold.c
          stream_import.c stream_recommend.c stream_stock.c stream_watch.c stream_watch_holds.c timer.c
          watch.c window.c world_rpc.c
  PUBLIC souk_base Threads::Threads
  PRIVATE souk_stubs souk_rpc)
target_include_directories(souk_client PUBLIC ${CMAKE_SOURCE_DIR}/client/include)
target_compile_definitions(souk_client PRIVATE SOUK_VERSION="${PROJECT_VERSION}")

# libsouk.a: all of ours in one object in which only what SOUK_API marks can be seen, so
# that a program's own map_init or heap_push does not collide with ours.
if(NOT SOUK_SANITIZE AND NOT SOUK_FUZZ)
  set(SOUK_STATIC_PARTS souk_client souk_stubs souk_rpc souk_proto souk_base)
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
  install(FILES ${SOUK_STATIC} DESTINATION ${CMAKE_INSTALL_LIBDIR})
endif()
