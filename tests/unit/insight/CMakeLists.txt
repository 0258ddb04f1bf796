# SPDX-License-Identifier: Apache-2.0
souk_test(test_insight
  SOURCES test_activity.c test_favourite.c test_interest.c test_lifetime.c
  LINKS souk_insight m)
souk_test(test_facts
  SOURCES test_facts.c ../customer/world.c
  LINKS souk_replica souk_test_storage)
