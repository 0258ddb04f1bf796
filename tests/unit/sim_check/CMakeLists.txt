# SPDX-License-Identifier: Apache-2.0
souk_test(test_sim_check
  SOURCES sample.c test_backorders.c test_catalog.c test_counts.c test_history_file.c test_linear.c test_multi_holds.c
          test_expiry.c test_lost_responses.c test_placed.c test_sim_check.c test_split.c test_streams.c
  LINKS souk_sim_check)
