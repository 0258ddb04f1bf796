# SPDX-License-Identifier: Apache-2.0
souk_test(test_placement
  SOURCES plan_model.c test_directory.c test_directory_spec.c test_placement_step.c test_plan.c
          test_plan_readers.c test_plan_sizes.c
  LINKS souk_host souk_placement souk_replica)
