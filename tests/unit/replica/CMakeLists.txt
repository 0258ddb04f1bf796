# SPDX-License-Identifier: Apache-2.0
# A node without threads, for these tests, those of the host, and the crash tests.
add_library(souk_test_shards STATIC ${CMAKE_SOURCE_DIR}/tests/lib/shard_world.c
                                    ${CMAKE_SOURCE_DIR}/tests/lib/cluster_world.c)
target_link_libraries(souk_test_shards PUBLIC souk_host souk_replica souk_test_storage
                                       PRIVATE souk_warnings)

souk_test(test_replica_command SOURCES test_command.c test_envelope.c test_hold_messages.c sample_command.c LINKS souk_replica souk_proto)
souk_test(test_replica_cluster SOURCES test_backlog.c test_cluster.c test_cluster_install.c
                                      test_cluster_chance.c test_cluster_quiet.c test_cluster_rounds.c LINKS souk_test_shards)
souk_test(test_replica_install SOURCES test_install.c test_peer.c LINKS souk_test_shards)
souk_test(test_replica
  SOURCES test_allowance.c test_change_feed.c test_entry.c test_erase.c test_log_time.c test_reads.c test_replica.c test_restart.c
          test_priority.c test_sources.c
  LINKS souk_test_shards)
souk_test(test_split SOURCES test_split.c test_split_cluster.c test_split_directory.c test_split_sku.c
  LINKS souk_test_shards)

souk_test(test_query SOURCES test_query.c LINKS souk_replica)
