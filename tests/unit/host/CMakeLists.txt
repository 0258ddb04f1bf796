# SPDX-License-Identifier: Apache-2.0
souk_test(test_host SOURCES test_call_bytes.c test_call_route.c test_host_multi.c test_host_reads.c
          test_quorum_index.c test_read_index.c test_bulk_reads.c test_shard_host.c
          LINKS souk_test_shards)
