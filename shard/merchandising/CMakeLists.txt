# SPDX-License-Identifier: Apache-2.0
# Layer 2: the merchandising document, compiled. Pure; never used by apply.
souk_sources(sources)
souk_library(souk_merchandising
  SOURCES ${sources}
  PUBLIC souk_base souk_experiment souk_inventory souk_price souk_recommend souk_insight
  PRIVATE souk_proto)
