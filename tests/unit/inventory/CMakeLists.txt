# SPDX-License-Identifier: Apache-2.0
add_library(souk_test_inventory STATIC shards.c shop.c shop_record.c world.c)
target_link_libraries(souk_test_inventory PUBLIC souk_inventory souk_replica souk_test_storage
                                                 souk_test_lib PRIVATE souk_warnings)
target_compile_options(souk_test_inventory PRIVATE -Wno-pedantic -Wno-missing-prototypes)

souk_test(test_inventory
  SOURCES test_alias.c test_allot.c test_availability.c test_catalog.c test_count.c test_eligibility.c test_feed.c
          test_filter.c test_golden.c test_hold.c test_hold_feed.c test_hold_life.c test_hold_near.c test_hold_partly.c
          test_hold_replace.c test_hold_retake.c test_hold_shards.c test_move.c test_product.c test_read.c test_term_sets.c
          test_dated.c test_arrival.c test_delivery.c test_order_search.c
          test_order.c test_order_golden.c test_orphan.c test_redemption.c test_scope.c
          test_sale.c test_source_fence.c test_backorder.c test_routing.c test_kit.c test_lot.c
          test_lot_dated.c test_lot_early.c test_lot_promise.c test_lot_transfer.c test_combined.c
          test_words.c test_release.c test_totals.c test_list_prices.c test_price_terms.c
          test_refusals.c test_request.c test_retention.c test_retry.c test_source.c test_split.c test_bypass.c test_staging.c test_stock.c
          test_line_order.c test_stock_cache.c
  LINKS souk_test_inventory)

souk_test(test_order_lines SOURCES test_order_money.c test_order_record.c LINKS souk_test_inventory)
souk_test(test_invariants SOURCES test_invariants.c test_order_restate.c LINKS souk_test_inventory)
souk_test(test_recall SOURCES test_lot_recall.c LINKS souk_test_inventory)
