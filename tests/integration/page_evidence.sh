#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# What a page with a publishable key can do to the evidence, and learn from it.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=http.bash
. "$(dirname "$0")/http.bash"
cluster_begin "$1"
node_settings="--http-port 0"
souk() { souk_at 1 "$@" -o json; }
node_up 1
url=http://$loopback:$(port 1 http)
{
  souk location put main
  for sku in TEA POT SPAM SOAP SECRET; do souk sku put $sku && souk stock set $sku main 9; done
  echo event_id,customer_id,kind,sku_id > "$folder/events.csv"
  for buyer in {1..10}; do printf "%s,c$buyer,purchase,%s\n" 1 TEA 2 POT; done >> "$folder/events.csv"
  souk import events "$folder/events.csv"
} > /dev/null 2>&1
page=$(souk key create --role publishable --origin https://shop.test --address-rate 1000 2> /dev/null | jq -er .secret)
curl_flags=(-H "Authorization: Bearer $page" -H "Origin: https://shop.test")
visit() { # SKU...; sets $visitor
  local sku events=""
  post KeyService/CreateVisitor '{}'
  visitor=$(cut -d'"' -f4 "$folder/body")
  for sku; do events+=",{\"eventId\": \"$sku\", \"visitorId\": \"$visitor\", \"kind\": \"EVENT_KIND_${kind:-CART_ADD}\", \"skuId\": \"$sku\"}"; done
  post EventService/RecordEvents "{\"events\": [${events#,}]}"
  grep -q "\"stored\": *$#" "$folder/body" || fail "events were not stored: $(cat "$folder/body")"
}

visit SOAP
{ souk customer link ann "$visitor" && souk events record purchase SECRET --customer ann; } > /dev/null
for placement in for-you similar session; do
  post RecommendService/Recommend "{\"visitorId\": \"$visitor\", \"placement\": \"$placement\", \"count\": 1}"
  expect 200 '.items[0].skuId != "SECRET"'
done
echo "ok - a linked visitor does not see what the customer bought in that session"

buyers_win() {
  [ "$(souk call Recommend '{"placement": "session", "sessionItems": ["TEA"], "excludeCurrent": true, "count": 1}' |
    jq -r '.items[0] | .skuId // .sku_id')" = POT ]
}
for _ in {1..25}; do visit TEA SPAM; done
buyers_win || fail "one address has outvoted ten buyers"
kind=VIEW visit POT SOAP
post RecommendService/Recommend "{\"visitorId\": \"$visitor\", \"placement\": \"recently-viewed\", \"count\": 1}"
expect 200 '.items[0].reasons[0].kind == "REASON_KIND_RECENTLY_VIEWED"'
node_kill 1
node_up 1
await "the same after a restart" 10 buyers_win
echo "ok - one address cannot outvote the buyers, and its visitors keep their own history"
