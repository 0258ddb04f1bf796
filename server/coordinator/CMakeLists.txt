# SPDX-License-Identifier: Apache-2.0
# Layer 4: one request over many shards. Pure: no thread, no clock, no network.
souk_library(souk_coordinator
  SOURCES answer_order.c fan_out.c hedge.c hold_flow.c import_flow.c list_walk.c page_token.c recommend_candidates.c
          recommend_context.c recommend_coverage.c recommend_flow.c recommend_hashes.c
          recommend_plan.c recommend_sources.c recommend_stages.c session_token.c shard_map.c
          sku_codes.c source_flow.c watch_token.c
          recommend_seeds.c
  PUBLIC souk_base souk_customer souk_inventory souk_recommend)
