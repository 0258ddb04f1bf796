# SPDX-License-Identifier: Apache-2.0
souk_test(test_customer
  SOURCES test_customer.c test_actions.c test_erase.c test_eviction.c test_person.c test_persona.c test_read_all.c test_sessions.c test_tally.c test_trim.c test_limits.c test_rows.c reference.c world.c
  LINKS souk_customer souk_recommend souk_test_storage)
souk_test(test_orders SOURCES test_orders.c test_cold_rows.c test_pooling.c test_privacy_feed.c world.c
  LINKS souk_customer souk_recommend souk_replica souk_test_storage)
