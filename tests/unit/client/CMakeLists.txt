# SPDX-License-Identifier: Apache-2.0
souk_test(test_client SOURCES fake_world.c test_balance.c test_call.c test_convert.c test_error.c test_retry.c test_route.c
          LINKS souk_client souk_stubs souk_rpc)
souk_test(test_client_live SOURCES live_server.c test_customer_live.c test_hold_stream.c test_import_stream.c
          test_buyers.c test_live.c test_recommend.c test_search.c
          LINKS souk_client souk_stubs souk_rpc)
