# SPDX-License-Identifier: Apache-2.0
# Layer 3: threads. The only folder of the server that includes <uv.h>.
souk_sources(sources)
souk_library(souk_runtime
  SOURCES ${sources}
  PUBLIC souk_host souk_replica souk_base
  PRIVATE PkgConfig::LIBUV Threads::Threads)
