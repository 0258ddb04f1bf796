# SPDX-License-Identifier: Apache-2.0
souk_proto_generate(ECHO_MESSAGES ECHO_STUBS ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}
  tests/unit/rpc/echo.proto)
souk_proto_library(souk_echo_stubs SOURCES ${ECHO_MESSAGES} ${ECHO_STUBS}
                   LINKS souk_proto souk_rpc)
add_library(souk_echo_service STATIC echo_service.c)
target_link_libraries(souk_echo_service PUBLIC souk_echo_stubs PRIVATE souk_warnings)

souk_test(test_rpc
  SOURCES echo_world.c test_rpc_burst.c test_rpc_call.c test_rpc_gate.c test_rpc_message.c
          test_rpc_lifetime.c test_rpc_memory.c test_rpc_server.c test_rpc_status.c test_rpc_stream.c
  LINKS souk_echo_service)
souk_test(test_rpc_tls SOURCES echo_world.c test_rpc_tls.c LINKS souk_echo_service souk_cli OpenSSL::Crypto)
souk_test(test_rpc_resolver SOURCES test_rpc_resolver.c LINKS souk_rpc)
