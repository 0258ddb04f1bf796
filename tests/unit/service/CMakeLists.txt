# SPDX-License-Identifier: Apache-2.0
souk_test(test_service SOURCES test_answer_ring.c test_check.c test_intake.c test_keyring.c test_refusal.c
           test_quote_token.c test_slow_log.c LINKS souk_service OpenSSL::Crypto)
target_include_directories(test_service SYSTEM PRIVATE ${CMAKE_BINARY_DIR})
souk_test(test_answer_memory SOURCES test_answer_memory.c ../runtime/runtime_world.c
          LINKS souk_service souk_test_storage)
# Without souk_runtime, whose functions the test defines.
set(call ${CMAKE_SOURCE_DIR}/server/service/call)
souk_test(test_scatter SOURCES test_scatter.c ${call}/scatter.c ${call}/shard_request.c
          LINKS souk_coordinator souk_host souk_replica souk_rpc souk_stubs)
target_include_directories(test_scatter SYSTEM PRIVATE ${CMAKE_BINARY_DIR})
