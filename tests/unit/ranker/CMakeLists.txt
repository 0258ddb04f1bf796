# SPDX-License-Identifier: Apache-2.0
souk_test(test_ranker
  SOURCES test_exposure.c test_forest.c test_replay.c test_training.c test_upkeep.c
          ../customer/world.c
  LINKS souk_training souk_test_storage m)
