# SPDX-License-Identifier: Apache-2.0
souk_program(bench_overload
  SOURCES bench_overload.c
  LINKS souk_stubs bench_load_plan bench_key_choice souk_base)
