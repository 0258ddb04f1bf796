# SPDX-License-Identifier: Apache-2.0
add_library(souk_test_raft_world STATIC raft_world.c)
target_link_libraries(souk_test_raft_world PUBLIC souk_raft PRIVATE souk_warnings)

souk_test(test_raft
  SOURCES test_election.c test_members.c test_message.c test_reads.c test_replication.c test_snapshot.c
  LINKS souk_test_raft_world)
souk_test(test_raft_schedules OPTIMIZED SOURCES test_schedules.c LINKS souk_test_raft_world)
