# SPDX-License-Identifier: Apache-2.0
souk_test(test_coordinator SOURCES flow_reference.c flow_world.c test_hedge.c test_hold_flow.c test_lists.c
          test_recommend_eligible.c test_recommend_flow.c test_recommend_law.c test_recommend_shown.c
          test_recommend_sources.c test_scan_gate.c test_shard_map.c test_sku_codes.c test_source_flow.c
          test_tokens.c test_recommend_rules.c ../merchandising/document_json.c
          LINKS souk_coordinator souk_json souk_proto)
