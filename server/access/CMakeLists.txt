# SPDX-License-Identifier: Apache-2.0
# Layer 5: who may call what on the client port.
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
souk_sources(sources)
souk_library(souk_access
  SOURCES ${sources}
  PUBLIC souk_base souk_rpc
  PRIVATE OpenSSL::Crypto)
