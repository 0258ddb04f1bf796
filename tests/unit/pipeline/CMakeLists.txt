# SPDX-License-Identifier: Apache-2.0
souk_test(test_pipeline SOURCES flow_reference.c flow_world.c test_recommend_eligible.c
          test_recommend_flow.c test_recommend_law.c test_recommend_lists.c test_recommend_page.c
          test_recommend_ranker.c test_recommend_rules.c test_recommend_shown.c
          test_recommend_sources.c test_recommend_steering.c ../merchandising/document_json.c
          LINKS souk_pipeline souk_json souk_proto)
