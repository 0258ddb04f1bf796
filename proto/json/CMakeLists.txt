# SPDX-License-Identifier: Apache-2.0
souk_sources(sources)
souk_library(souk_json
  SOURCES ${sources}
  PUBLIC souk_base souk_proto
  PRIVATE PkgConfig::JANSSON)
