# SPDX-License-Identifier: Apache-2.0
souk_test(test_price
  SOURCES test_cart.c test_cart_properties.c test_code.c test_discount.c test_list_prices.c
    test_promotions.c ../merchandising/document_json.c
  LINKS souk_price souk_merchandising souk_replica souk_json souk_proto)
