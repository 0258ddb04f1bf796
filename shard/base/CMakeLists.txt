# SPDX-License-Identifier: Apache-2.0
# Layer 0: libc, pthread and xxhash only.
souk_library(souk_base
  SOURCES arena.c assert.c block_cache.c buffer.c encode.c epoch.c exposition.c gtin.c hash.c heap.c histogram.c
          identifier.c import_lane.c log.c map.c memory.c metric.c mutant.c role.c setting.c status.c
          steady_clock.c timeline.c uuid.c wake.c
          working_memory.c
  PRIVATE PkgConfig::XXHASH)
