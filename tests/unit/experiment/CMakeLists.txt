# SPDX-License-Identifier: Apache-2.0
souk_test(test_experiment
  SOURCES test_assignment.c test_attribution.c test_cohort.c test_experiments.c test_report.c
          test_report_page.c test_statistics.c
          ../customer/world.c ../merchandising/document_json.c
  LINKS souk_experiment souk_merchandising souk_replica souk_json souk_proto souk_test_storage m)
