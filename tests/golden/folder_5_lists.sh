#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# Format 5: additional categories, attribute lists and a catalogue's sale price.
#     folder_5_lists.sh BUILD --write    writes folder_5_lists/
format=5_lists
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

import_sale() { # PRICE START
  printf '%s\n' sku_id,currency,tags,catalog_sale_price,catalog_sale_start "TOP,EUR,Organic;Unisex,$1,$2" > "$folder/sale.csv"
  souk import catalog "$folder/sale.csv"
}

fill() {
  souk sku put TOP fit=slim,tall --price '45 EUR' --category Men/Tops --categories 'Women/Tops;Sale' --lists 'fit=slim,tall;use=gym'
  souk sku put TOP fit=wide
  import_sale 30 2021-01-01
  import_sale 25 2020-01-01
}

look() {
  souk sku list --filter 'category = Sale AND attributes.tags = Unisex' -o json |
    jq -c '.skus[] | [.additional_categories, .attribute_lists, [.list_prices[] | .price_list, .price]]'
}

resume() {
  import_sale '' '' > /dev/null 2>&1
  [ "$(souk sku get TOP -o json | jq -c '[.list_prices, .attribute_lists.use]')" = '[null,["gym"]]' ] || fail "$1: the end of the sale"
}

if [ "${2:-}" = --write ]; then
  write_format
else
  check_format
fi
