# SPDX-License-Identifier: Apache-2.0
# Layer 1: the learned ranker. Pure; never used by apply, so it may use floating point.
souk_sources(sources)
souk_library(souk_ranker SOURCES ${sources} PUBLIC souk_base PRIVATE m)
