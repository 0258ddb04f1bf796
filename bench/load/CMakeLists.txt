# SPDX-License-Identifier: Apache-2.0
# Which keys a load takes; the peers of the benchmarks share it.
souk_library(bench_key_choice SOURCES key_choice.c PUBLIC souk_base PRIVATE m)
souk_library(bench_load_plan
  SOURCES cart_set.c load_clock.c load_options.c load_stats.c mix.c schedule.c session_set.c
  PUBLIC souk_base bench_key_choice Threads::Threads
  PRIVATE souk_build_info m)
if(SOUK_BENCH)
  souk_program(souk-load
    SOURCES main.c load.c load_checkout.c load_holds.c load_operation.c load_recommend.c load_setup.c
            load_span.c load_stream.c
    LINKS souk_client bench_load_plan bench_key_choice souk_base m Threads::Threads)
endif()
