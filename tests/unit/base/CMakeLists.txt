# SPDX-License-Identifier: Apache-2.0
souk_test(test_base
  SOURCES test_arena.c test_base64.c test_buffer.c test_calendar.c test_encode.c test_epoch.c test_gtin.c
          test_flat_map.c test_hash.c test_hash_table.c test_heap.c test_histogram.c test_identifier.c test_import_lane.c test_list.c test_log.c
          test_mailbox.c test_map.c test_memory.c test_metric.c test_mutant.c test_rng.c
          test_setting.c test_slice.c test_status.c
          test_peer_clock.c test_steady_clock.c test_timeline.c test_wake.c test_working_memory.c
  LINKS souk_base)
