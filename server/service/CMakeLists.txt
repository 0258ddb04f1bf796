# SPDX-License-Identifier: Apache-2.0
# Layer 5: the public contract, served.
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
souk_sources(sources)
souk_library(souk_service
  SOURCES ${sources}
  PUBLIC souk_base souk_coordinator souk_pipeline souk_host souk_runtime souk_replica souk_rpc
         souk_stubs souk_merchandising
  PRIVATE souk_access souk_backup souk_build_info souk_forecast souk_insight souk_pack souk_price souk_training m OpenSSL::Crypto)
# Generated headers are not held to our warnings.
target_include_directories(souk_service SYSTEM PRIVATE ${CMAKE_BINARY_DIR})
# Their __INIT macros cast a constant; clang sees the cast where the macro is used. An option
# of the file, because those stand behind the target's.
set_source_files_properties(${sources}
  PROPERTIES COMPILE_OPTIONS $<$<C_COMPILER_ID:Clang>:-Wno-cast-qual>)
