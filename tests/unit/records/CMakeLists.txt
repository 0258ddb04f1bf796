# SPDX-License-Identifier: Apache-2.0
souk_test(test_records
  SOURCES test_records.c test_catalog_fields.c probe_customer.c probe_inventory.c probe_placement.c
  LINKS souk_inventory souk_customer souk_placement souk_test_storage)
