# SPDX-License-Identifier: Apache-2.0
souk_test(test_coordinator SOURCES test_hedge.c test_hold_flow.c test_lists.c test_parcel_plan.c test_gate.c
          test_shard_map.c test_sku_codes.c test_source_flow.c test_tokens.c LINKS souk_coordinator)
