#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# A page with a publishable key does not learn what the customer of a linked visitor bought.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=http.bash
. "$(dirname "$0")/http.bash"
cluster_begin "$1"
node_settings="--http-port 0 --address-evidence-sessions 0"
souk() { souk_at 1 "$@" -o json; }
node_up 1
url=http://$loopback:$(port 1 http)
{
  souk location put main
  for sku in TEA POT RARE SECRET SECRET2 SECRET3; do souk sku put $sku --name gift && souk stock set $sku main 9; done
  {
    echo event_id,customer_id,kind,sku_id
    # TEA has enough buyers for a neighbour list. SECRET2 has a second buyer.
    for buyer in {1..300}; do printf "%s,c$buyer,purchase,%s\n" 1 TEA 2 POT; done
    echo 1,bob,purchase,SECRET2
  } > "$folder/events.csv"
  souk import events "$folder/events.csv"
} > /dev/null 2>&1
page=$(souk key create --role publishable --origin https://shop.test --address-rate 1000 2> /dev/null | jq -er .secret)
curl_flags=(-H "Authorization: Bearer $page" -H "Origin: https://shop.test")

visit() { # SKU...; sets $visitor
  post KeyService/CreateVisitor '{}'
  visitor=$(jq -r .visitorId "$folder/body")
  post EventService/RecordEvents "$(jq -nc --arg visitor "$visitor" \
    '{events: [$ARGS.positional[] | {eventId: ., visitorId: $visitor, kind: "EVENT_KIND_VIEW", skuId: .}]}' --args "$@")"
  expect 200 ".stored == $#"
}

# A secret SKU may fill a list, but never because it occurs with the seed.
unrelated='all(.. | objects | select(.skuId // "" | startswith("SECRET")) | .reasons[]?.kind; test("NEIGHBOURS|BOUGHT") | not)'
expect_hidden() { # SEED [VISITOR FIELD]
  local placement asked="${2:-} \"seeds\": [\"$1\"], \"sessionItems\": [\"$1\"]"
  for placement in similar for-you session also-bought bought-together upsell; do
    post RecommendService/Recommend "{$asked, \"placement\": \"$placement\"}"
    expect 200 "$unrelated"
  done
  post RecommendService/Recommend "{$asked, \"placement\": \"search\", \"query\": \"gift\"}"
  expect 200 "$unrelated"
  post RecommendService/RecommendPage "{$asked, \"placements\": [{\"placement\": \"session\", \"count\": 1}, {\"placement\": \"for-you\"}]}"
  expect 200 "$unrelated"
  post RecommendService/RankItems "{$asked, \"placement\": \"bought-together\", \"skuIds\": [\"SECRET\", \"POT\"]}"
  expect 200 '.items[0].item.skuId == "POT"'
}

visit INVENTED RARE
{
  souk customer link ann "$visitor"
  for sku in TEA RARE SECRET SECRET2; do souk events record purchase $sku --customer ann; done
  for sku in RARE SECRET3; do souk events record purchase $sku --customer ann --profile child; done
} > /dev/null || fail "the purchases were not recorded"
souk call Recommend '{"placement": "similar", "seeds": ["INVENTED"]}' | grep -q NEIGHBOURS || fail "the shop's server lost its evidence"
for seed in INVENTED RARE TEA; do
  expect_hidden $seed
  expect_hidden $seed "\"visitorId\": \"$visitor\","
done
echo "ok - no seed leads a page to one customer's purchases"

# Bob and Ann are now the two buyers of this pair. If the visitor id removed Ann, the pair would vanish.
souk events record purchase RARE --customer bob > /dev/null
for asker in "" "\"visitorId\": \"$visitor\","; do
  post RecommendService/Recommend "{$asker \"placement\": \"also-bought\", \"seeds\": [\"RARE\"]}"
  expect 200 '.items[0] | .skuId == "SECRET2" and .reasons[0].kind == "REASON_KIND_ALSO_BOUGHT"'
done
post RecommendService/Recommend '{"placement": "session", "sessionItems": ["TEA"], "excludeCurrent": true}'
expect 200 '.items[0] | .skuId == "POT" and .reasons[0].kind == "REASON_KIND_SESSION_NEIGHBOURS"'
echo "ok - a page gets the pairs that several people share, with or without the visitor id"

for _ in 1 2 3; do visit INVENTED SECRET; done
expect_hidden INVENTED
echo "ok - invented visitors do not uncover a SKU that has one buyer"

# The same test in the other direction: Ann's session would be the third with SECRET and MARK.
{ souk sku put MARK --name marker && souk stock set MARK main 9; } > /dev/null
visit MARK
souk customer link ann "$visitor" > /dev/null
for _ in 1 2; do visit MARK SECRET; done
post RecommendService/Recommend '{"placement": "session", "sessionItems": ["SECRET"]}'
expect 200 'all(.items[].reasons[].kind; test("NEIGHBOURS") | not)'
echo "ok - a SKU that has one buyer does not lead to the page's marker"
