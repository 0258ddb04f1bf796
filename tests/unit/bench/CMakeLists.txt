# SPDX-License-Identifier: Apache-2.0
souk_test(test_load
  SOURCES test_cart_set.c test_key_choice.c test_load_options.c test_load_stats.c test_mix.c
          test_schedule.c test_session_set.c
  LINKS bench_load_plan bench_key_choice souk_base m)
souk_test(test_quality SOURCES test_quality.c LINKS bench_quality_judge souk_base m)
