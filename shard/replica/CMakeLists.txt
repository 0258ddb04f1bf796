# SPDX-License-Identifier: Apache-2.0
# Layer 2: a log, a state machine behind it, and who waits for what.
souk_library(souk_replica
  SOURCES command.c command_customer.c command_directory.c command_sku_decode.c
          command_sku_encode.c command_source.c entry.c install.c log_time.c machine_customer.c
          machine_directory.c machine_sku.c peer.c replica.c replica_apply.c replica_collect.c
          replica_feed.c replica_open.c replica_raft.c replica_stored.c sending.c
  PUBLIC souk_raft souk_placement souk_inventory souk_customer souk_recommend souk_storage souk_base
  PRIVATE souk_proto)
