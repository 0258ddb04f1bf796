# SPDX-License-Identifier: Apache-2.0
# Layer 1: who lives where. Pure, over shard/base.
souk_library(souk_placement
  SOURCES directory.c directory_bytes.c placement_step.c spec.c
  PUBLIC souk_base)
