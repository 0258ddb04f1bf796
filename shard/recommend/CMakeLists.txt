# SPDX-License-Identifier: Apache-2.0
# Layer 1: the sources of recommendations. libm at the coordinator's half alone.
souk_sources(sources)
souk_library(souk_recommend
  SOURCES ${sources}
          adapt.c habits.c search_votes.c
  PUBLIC souk_base
  PRIVATE m)
