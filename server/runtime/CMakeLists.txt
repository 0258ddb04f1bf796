# SPDX-License-Identifier: Apache-2.0
# Layer 3: threads. The only folder of the server that includes <uv.h>.
souk_library(souk_runtime
  SOURCES apply_writer.c barrier.c carry.c failure.c log_writer.c loop.c loop_travel.c runtime.c
          runtime_replicas.c search_pool.c system_clock.c thread.c
  PUBLIC souk_host souk_replica souk_base
  PRIVATE PkgConfig::LIBUV Threads::Threads)
