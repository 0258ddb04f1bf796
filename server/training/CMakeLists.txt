# SPDX-License-Identifier: Apache-2.0
# Layer 4: training the ranker on a replay of the shop's history. Pure: no thread, clock or network.
souk_sources(sources)
souk_library(souk_training
  SOURCES ${sources}
  PUBLIC souk_base souk_coordinator souk_customer souk_pipeline souk_ranker souk_recommend souk_replica
  PRIVATE m)
