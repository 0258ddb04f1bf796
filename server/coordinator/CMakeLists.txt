# SPDX-License-Identifier: Apache-2.0
# Layer 4: one request over many shards. Pure: no thread, no clock, no network.
souk_sources(sources)
souk_library(souk_coordinator
  SOURCES ${sources}
  PUBLIC souk_backup souk_base souk_customer souk_inventory souk_replica)
