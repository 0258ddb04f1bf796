# SPDX-License-Identifier: Apache-2.0
# Layer 1: discount arithmetic, and how a redemption names its customer. Pure.
souk_sources(sources)
souk_library(souk_price SOURCES ${sources} PUBLIC souk_base souk_customer PRIVATE ${UTF8PROC_LIBRARY})
