# SPDX-License-Identifier: Apache-2.0
# Layer 7: what soukd does offline, before it starts a node.
souk_sources(sources)
souk_library(souk_restore
  SOURCES ${sources}
  PUBLIC souk_base
  PRIVATE souk_access souk_backup souk_coordinator souk_customer souk_inventory souk_node souk_replica
          souk_runtime souk_storage souk_json souk_manifest souk_peer souk_placement souk_rpc
          souk_service souk_stubs)
