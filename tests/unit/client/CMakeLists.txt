# SPDX-License-Identifier: Apache-2.0
file(GLOB public_headers CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/client/include/souk/*.h)
add_custom_command(
  OUTPUT start_cases.c
  COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/start_cases.py start_cases.c ${public_headers}
  DEPENDS start_cases.py ${public_headers} VERBATIM)

souk_test(test_client SOURCES fake_world.c test_balance.c test_call.c test_convert.c test_error.c test_retry.c test_route.c
          start_check.c ${CMAKE_CURRENT_BINARY_DIR}/start_cases.c
          LINKS souk_client souk_stubs souk_rpc)
souk_test(test_client_live SOURCES live_server.c test_customer_live.c test_hold_stream.c test_import_stream.c
          test_buyers.c test_live.c test_recommend.c test_search.c
          LINKS souk_client souk_stubs souk_rpc)
