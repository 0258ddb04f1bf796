# SPDX-License-Identifier: Apache-2.0
# Layer 2: the queries that a shard serves from its state.
souk_sources(sources)
souk_library(souk_query
  SOURCES ${sources}
  PUBLIC souk_experiment souk_inventory souk_customer souk_insight souk_trigger souk_recommend souk_base
  PRIVATE souk_decode souk_merchandising souk_pack souk_price souk_proto)
