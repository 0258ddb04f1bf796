# SPDX-License-Identifier: Apache-2.0
souk_test(test_trigger
  SOURCES test_trigger.c ../customer/world.c
  LINKS souk_replica souk_test_storage)
souk_test(test_trigger_history
  SOURCES test_history.c ../customer/world.c
  LINKS souk_replica souk_test_storage)
