# SPDX-License-Identifier: Apache-2.0
# Layer 1: who lives where. Pure, over shard/base.
souk_library(souk_placement
  SOURCES directory.c directory_bytes.c directory_find.c directory_forget.c layout.c
          placement_step.c plan.c plan_balance.c plan_readers.c plan_room.c rollout.c
          sizes.c spec.c split.c topology.c
  PUBLIC souk_base)
