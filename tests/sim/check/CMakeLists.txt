# SPDX-License-Identifier: Apache-2.0
# Judges histories from outside; links nothing of what it judges.
souk_library(souk_sim_check
  SOURCES check.c check_backorders.c check_catalog.c check_counts.c check_facts.c check_feed.c check_holds.c check_ledger.c check_linear.c check_multi_holds.c check_orders.c
          check_placed.c
          check_raft.c check_reads.c check_requests.c check_session.c check_streams.c
          check_verified.c history_file.c linear_search.c sku_model.c
  PUBLIC souk_base)
souk_program(souk-check SOURCES souk_check.c LINKS souk_sim_check)
