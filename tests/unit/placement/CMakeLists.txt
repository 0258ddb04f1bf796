# SPDX-License-Identifier: Apache-2.0
souk_test(test_placement
  SOURCES test_directory.c test_directory_spec.c test_placement_step.c test_plan.c
  LINKS souk_host souk_placement souk_replica)
