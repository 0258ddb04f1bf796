# SPDX-License-Identifier: Apache-2.0
# Layer 1: which triggers are due. Pure; never used by apply.
souk_sources(sources)
souk_library(souk_trigger SOURCES ${sources} PUBLIC souk_base souk_customer souk_insight)
