# SPDX-License-Identifier: Apache-2.0
# Layer 1: experiments and reports. Pure; never used by apply, so it may use floating point.
souk_sources(sources)
souk_library(souk_experiment SOURCES ${sources} PUBLIC souk_base souk_insight PRIVATE m)
