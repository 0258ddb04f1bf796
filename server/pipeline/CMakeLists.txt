# SPDX-License-Identifier: Apache-2.0
# Layer 4: the stages of a recommendation. Pure: no thread, no clock, no network.
souk_sources(sources)
souk_library(souk_pipeline
  SOURCES ${sources}
  PUBLIC souk_base souk_coordinator souk_customer souk_inventory souk_merchandising souk_recommend
         souk_ranker souk_replica
  PRIVATE m)
