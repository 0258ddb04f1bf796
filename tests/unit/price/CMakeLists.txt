# SPDX-License-Identifier: Apache-2.0
souk_test(test_price
  SOURCES test_discount.c test_promotions.c ../merchandising/document_json.c
  LINKS souk_price souk_merchandising souk_replica souk_json souk_proto)
