# SPDX-License-Identifier: Apache-2.0
# Layer 1: who lives where. Pure, over shard/base.
souk_library(souk_placement
  SOURCES directory.c directory_bytes.c layout.c placement_step.c plan.c rollout.c spec.c
          split.c topology.c
  PUBLIC souk_base)
