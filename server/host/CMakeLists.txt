# SPDX-License-Identifier: Apache-2.0
# Layer 3: the replicas of one loop; no thread, clock or libuv.
souk_library(souk_host SOURCES call_bytes.c call_bytes_customer.c call_bytes_sku.c call_route.c host_calls.c host_majority.c host_quiet.c host_reads.c host_rounds.c host_state.c read_index.c quorum_index.c reconcile.c shard_call.c
          call_bytes_multi.c host_multi.c multi_read.c shard_host.c size_report.c split_driver.c split_follow.c tend.c PUBLIC souk_replica souk_placement souk_base)
