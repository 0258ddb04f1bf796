# SPDX-License-Identifier: Apache-2.0
souk_program(bench_endurance
  SOURCES bench_endurance.c
  LINKS souk_client bench_load_plan bench_key_choice souk_base Threads::Threads)
