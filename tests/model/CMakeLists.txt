# SPDX-License-Identifier: Apache-2.0
# A plain reference beside the real thing, on random operations.
souk_test(test_stock_model OPTIMIZED
  SOURCES test_stock_model.c agree_model.c allot_model.c catalog_model.c catalog_steps.c hold_model.c
          level_model.c replace_model.c shrink.c source_model.c stock_model.c tell_command.c
  LINKS souk_inventory souk_test_storage)
souk_test(test_shards_model OPTIMIZED
  SOURCES test_shards_model.c shards_model.c shrink.c tell_command.c
  LINKS souk_test_inventory)
souk_test(test_shrink
  SOURCES test_shrink.c shrink.c
  LINKS souk_base)
souk_test(test_order_model OPTIMIZED
  SOURCES test_order_model.c order_model.c shrink.c
  LINKS souk_test_inventory)
souk_test(test_mixed_model OPTIMIZED
  SOURCES test_mixed_model.c mixed_allocation.c mixed_books.c mixed_deliveries.c mixed_lots.c
          mixed_orders.c mixed_search.c mixed_stock.c mixed_view.c shrink.c tell_command.c
          test_transfer_model.c timeline_model.c transfer_model.c
  LINKS souk_test_inventory)
