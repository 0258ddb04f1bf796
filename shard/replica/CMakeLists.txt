# SPDX-License-Identifier: Apache-2.0
# Layer 2: a log, a state machine behind it, and who waits for what.
souk_sources(sources)
souk_library(souk_replica
  SOURCES ${sources}
  PUBLIC souk_backup souk_query souk_raft souk_placement souk_inventory souk_customer souk_recommend souk_storage souk_base
  PRIVATE souk_decode souk_pack souk_proto)
