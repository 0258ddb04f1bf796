# SPDX-License-Identifier: Apache-2.0
# Customer insights. Pure; never used by apply, so it may use floating point.
souk_sources(sources)
souk_library(souk_insight SOURCES ${sources} PUBLIC souk_base souk_customer PRIVATE souk_recommend m)
