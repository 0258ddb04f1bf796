# SPDX-License-Identifier: Apache-2.0
souk_test(test_forecast
  SOURCES test_demand.c test_forecast.c test_movement.c test_sku_history.c test_spoilage.c
  LINKS souk_forecast m)
