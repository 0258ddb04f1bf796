# SPDX-License-Identifier: Apache-2.0
souk_test(test_node SOURCES test_conductor.c test_config.c test_disk.c test_memory_budget.c test_roster.c ../runtime/runtime_world.c
          LINKS souk_config souk_node souk_runtime souk_storage souk_test_shards souk_test_storage)
souk_test(test_history SOURCES test_change_log.c test_traffic_ring.c LINKS souk_node souk_placement)
souk_test(test_node_streams SOURCES test_node_streams.c LINKS souk_node souk_client)
