# SPDX-License-Identifier: Apache-2.0
# Layer 1: demand forecasts. Pure; never used by apply, so it may use floating point.
souk_sources(sources)
souk_library(souk_forecast SOURCES ${sources} PUBLIC souk_base PRIVATE m)
