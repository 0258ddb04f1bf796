# SPDX-License-Identifier: Apache-2.0
# Layer 5: the public contract, served.
souk_sources(sources)
souk_library(souk_service
  SOURCES ${sources}
  PUBLIC souk_base souk_coordinator souk_pipeline souk_host souk_runtime souk_replica souk_rpc
         souk_stubs souk_merchandising
  PRIVATE souk_access souk_backup souk_build_info souk_forecast souk_insight souk_pack souk_price souk_training m OpenSSL::Crypto)
# Generated headers are not held to our warnings.
target_include_directories(souk_service SYSTEM PRIVATE ${CMAKE_BINARY_DIR})

# The simulator links one handler, and none of what the others need.
target_compile_options(souk_service PRIVATE -ffunction-sections -fdata-sections)
