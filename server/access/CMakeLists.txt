# SPDX-License-Identifier: Apache-2.0
# Layer 5: who may call what on the client port.
souk_sources(sources)
souk_library(souk_access
  SOURCES ${sources}
  PUBLIC souk_base souk_rpc souk_proto
  PRIVATE souk_inventory souk_json OpenSSL::Crypto)
target_include_directories(souk_access SYSTEM PUBLIC ${CMAKE_BINARY_DIR})
