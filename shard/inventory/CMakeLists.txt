# SPDX-License-Identifier: Apache-2.0
# Layer 1: the state machine of a SKU shard.
souk_sources(sources)
souk_library(souk_inventory
  SOURCES ${sources}
  PUBLIC souk_base souk_storage
  PRIVATE ${ROARING_LIBRARY} ${STEMMER_LIBRARY} ${UTF8PROC_LIBRARY})
