# SPDX-License-Identifier: Apache-2.0
souk_test(test_runtime SOURCES test_barrier.c test_carry.c test_forwarding.c test_opening.c test_pace.c
                  test_runtime.c test_search_pool.c runtime_world.c
          LINKS souk_runtime souk_test_shards souk_test_storage)
