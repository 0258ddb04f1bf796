#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# API keys on one node: roles, publishable keys, revocation, the audit log, restore and TLS.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=http.bash
. "$(dirname "$0")/http.bash"
cluster_begin "$1"
node_settings="--http-port 0 --audit-log $folder/audit --log-level debug"
node_up 1
url=http://$loopback:$(port 1 http)
export SOUK_ADDRESS
SOUK_ADDRESS=$(address 1)
souk() { "$bin/souk" "$@" -o json 2>> "$folder/souk.err"; }
create() { souk key create "$@" | jq -er .secret || fail "souk key create $*"; }
fails() { # REASON COMMAND...
  local said
  said=$(souk "${@:2}") && fail "souk ${*:2} succeeded"
  [ "$(jq -r .error.reason <<< "$said")" = "$1" ] || fail "souk ${*:2}: $said"
}
{
  for location in berlin hamburg; do souk location put $location; done
  for sku in MUG TEA; do souk sku put $sku --name "$sku" colour=red supplier=acme-works && souk stock set $sku berlin 77; done
  souk events record purchase TEA --customer ann
  souk customer prefer ann no-mugs 'sku_id = MUG' --never
} > /dev/null

post CatalogService/GetSku '{"skuId": "MUG"}' -H 'Authorization: Bearer of-a-proxy'
expect 200
admin=$(create --role operator --name admin)
shop=$(create --role storefront --name shop)
wms=$(create --role warehouse --name wms --location berlin)
page=$(create --role publishable --origin https://shop.test --attribute colour --address-rate 1000)
slow=$(create --role publishable --origin https://slow.test --address-rate 1)
as() { curl_flags=(-H "Authorization: Bearer $1" ${2:+-H "Origin: $2"}); }

post CatalogService/GetSku '{"skuId": "MUG"}'
refused 401 UNAUTHENTICATED "API key"
as "${shop%?}x"
post CatalogService/GetSku '{"skuId": "MUG"}'
refused 401 UNAUTHENTICATED
as "$shop"
head -c 50000 /dev/zero | tr '\0' ' ' | cat - <(echo '{}') > "$folder/large"
post RecommendService/Recommend "@$folder/large"
expect 200 '.items[0].stock.available == "77"'
post KeyService/CreateKey '{"key": {"role": "operator"}}'
refused 403 PERMISSION_DENIED storefront
post CatalogService/GetSku '{"skuId": "MUG"}' --interface 127.0.0.6
refused 401 UNAUTHENTICATED "TLS or a loopback"
post CatalogService/GetSku '{"skuId": "MUG"}' -H 'Origin: https://shop.test'
refused 403 PERMISSION_DENIED publishable

SOUK_API_KEY=$wms souk stock set MUG berlin 78 > /dev/null || fail "a warehouse at its location"
SOUK_API_KEY=$wms fails PERMISSION_DENIED stock set MUG hamburg 1
SOUK_API_KEY=$page fails PERMISSION_DENIED rec --placement trending
echo "$admin" > "$folder/admin.key"
souk key list --api-key-file "$folder/admin.key" | jq -e '.keys | length == 5' > /dev/null || fail "souk key list"
said=$(SOUK_API_KEY=$admin souk key list --address shop.invalid:7400) && fail "a key was sent in the clear"
grep -q 'only over TLS' <<< "$said" || fail "$said"

curl_flags=()
post RecommendService/Recommend '' -X OPTIONS -H 'Origin: https://shop.test'
[ "$code $(header Access-Control-Allow-Origin)" = "204 https://shop.test" ] || fail "the preflight"
post RecommendService/Recommend '' -X OPTIONS -H 'Origin: https://other.test'
[ "$code $(header Access-Control-Allow-Origin)" = "403 " ] || fail "the preflight of another origin"
for origin in https://slow.test https://other.test ""; do
  as "$page" "$origin"
  post RecommendService/Recommend '{}'
  refused 403 PERMISSION_DENIED origin
done
as "$page" https://shop.test
post KeyService/CreateVisitor '{}'
visitor=$(jq -r .visitorId "$folder/body")
event() { echo "{\"events\": [{\"eventId\": \"1\", \"visitorId\": \"$1\", \"kind\": \"EVENT_KIND_$2\", \"skuId\": \"MUG\"}]}"; }
post EventService/RecordEvents "$(event "$visitor" VIEW)"
expect 200 '. == {stored: 1}'
[ -z "$(header Trailer-Souk-Session-Bin)" ] || fail "a page got a trailer"
post EventService/RecordEvents "$(event "$visitor" PURCHASE)"
refused 403 PERMISSION_DENIED Event.kind
# After a login the page still sees only the visitor: Ann's "never" would hide the mug.
souk customer link ann "$visitor" > /dev/null
post RecommendService/Recommend "{\"visitorId\": \"$visitor\", \"filter\": \"attributes.colour = red\"}"
expect 200 '([.items[].skuId] | sort) == ["MUG", "TEA"] and all(.items[]; .stock == {inStock: true})'
post RecommendService/RecommendPage '{"placements": [{"query": "tea"}]}'
expect 200 '.placements[0].items[0].stock == {inStock: true}'
# A search reads only the attributes that the key lists.
post RecommendService/Recommend '{"query": "red mug", "allWords": true}'
expect 200 '[.items[].skuId] == ["MUG"]'
post RecommendService/Recommend '{"query": "mug", "offset": 0, "sort": "price", "facets": ["colour"], "attributes": ["colour"]}'
expect 200 '.total == 1 and .facets == [{field: "colour", values: [{value: "red", count: 1}]}] and
  .items[0].attributes == [{name: "colour", text: "red"}]'
for hidden in '"facets": ["brand", "supplier"]' '"attributes": ["colour", "supplier"]' \
  '"filter": "offered_price < 1 OR attributes.supplier:a"'; do
  post RecommendService/Recommend "{$hidden}"
  refused 403 PERMISSION_DENIED 'that the key'
done
for query in acme 'mug acm' acmeworks acmme; do
  souk call Recommend "{\"query\": \"$query\"}" | grep -q MUG || fail "the shop itself cannot find $query"
  post RecommendService/Recommend "{\"query\": \"$query\", \"allWords\": true}"
  expect 200 '.items == null and .corrections == null and .total == 0'
  post RecommendService/RecommendPage "{\"placements\": [{\"placement\": \"trending\", \"query\": \"$query\"}]}"
  expect 200 '.placements[0].items == null'
done
post StockService/CheckAvailability '{"lines": [{"skuId": "MUG", "quantity": 1}, {"skuId": "TEA", "quantity": 1, "locationId": "hamburg"}]}'
expect 200 '. == {results: [{status: {}}, {status: {code: 9, reason: "INSUFFICIENT_STOCK"}}]}'
# Lines that share a part are not summed, which would count its 78 units.
for kit in $(seq 30); do souk sku put "KIT$kit" --kit MUG:40,TEA > /dev/null; done
souk sku put CRATE --kit MUG:79 > /dev/null
lines() { printf '%s\n' "$@" | jq -Rsc '{lines: [split("\n")[:-1][] | {skuId: ., quantity: 1}]}'; }
post StockService/CheckAvailability "$(lines KIT{1..30} MUG)"
expect 200 '.allAvailable and [.results[].status] == [range(31) | {}]'
post StockService/CheckAvailability "$(lines MUG CRATE NONE KIT1)"
expect 200 '(.allAvailable | not) and [.results[].status.reason] == [null, "INSUFFICIENT_STOCK", "NOT_FOUND", null]'
# No placement lists a guest's purchases, whatever its name.
souk apply -f - > /dev/null << END
apiVersion: souk.dev/v1
kind: Merchandising
spec:
  placements:
    - {name: again, extends: buy-again}
    - {name: later, extends: trending, sources: recently-viewed/buy-again}
    - {name: home, extends: for-you}
END
for placement in again later; do
  post RecommendService/Recommend "{\"placement\": \"$placement\"}"
  refused 403 PERMISSION_DENIED
done
post RecommendService/RecommendPage '{"placements": [{"placement": "again"}]}'
refused 403 PERMISSION_DENIED
post RecommendService/RankItems '{"placement": "again", "skuIds": ["MUG"]}'
refused 403 PERMISSION_DENIED
post RecommendService/Recommend '{"placement": "home"}'
expect 200
SOUK_API_KEY=$shop souk rec ann --placement again > /dev/null || fail "a storefront may list purchases"
for filter in 'cost > 1' 'margin > 1' 'stock.available > 1'; do
  post RecommendService/Recommend "{\"filter\": \"$filter\"}"
  refused 400 BAD_FILTER
done
post RecommendService/Recommend '{"placement": "none"}'
expect 404 '.message == "the resource does not exist"'
post RecommendService/Recommend "@$folder/large"
refused 429 TOO_LARGE
jq -r --arg url "$url" '.paths | keys[] | "url = \($url)\(.)"' "$(dirname "$0")/../../docs/openapi.json" > "$folder/urls"
allowed=$(curl -sS --noproxy '*' --max-time 60 "${curl_flags[@]}" --json '{}' -K "$folder/urls" -w '\n%{http_code} %{url}\n' |
  sed -n '/^403 /d; s|^[0-9]* http.*/||p' | sort | xargs)
[ "$allowed" = "CheckAvailability CreateVisitor RankItems Recommend RecommendPage RecordEvents" ] || fail "a page may call $allowed"
as "$slow" https://slow.test
curl -sS --noproxy '*' --max-time 60 "${curl_flags[@]}" --json '{}' -i "$url/souk.v1.KeyService/CreateVisitor?[1-70]" > "$folder/many"
grep -qi '^Souk-Reason: QUOTA' "$folder/many" || fail "no rate limit"

SOUK_API_KEY=$shop timeout 30 "$bin/souk" stock watch MUG -o jsonl > "$folder/watch" 2>&1 &
watch=$!
await "the watch" 20 grep -q berlin "$folder/watch"
for _ in 1 2; do souk key revoke "${shop:8:16}" | jq -e '.confirmed_node_ids == [1]' > /dev/null || fail "souk key revoke"; done
wait $watch || true
grep -q 'is revoked' "$folder/watch" || fail "the watch outlived its key: $(cat "$folder/watch")"
fails NOT_FOUND key revoke "$admin"
jq -se --arg id "${shop:8:16}" 'any(.revoked_key_id == $id) and any(.event == "denied" and .key_id == $id and .caller == "shop")' \
  "$folder/audit" > /dev/null || fail "the audit log"

souk backup create "$folder/backup" > /dev/null || fail "souk backup create"
node_stop 1
for secret in "$admin" "$shop" "$page" "$visitor"; do
  ! grep -q "${secret: -32}" "$folder/audit" "$folder/node1.log" "$folder/souk.err" || fail "a log has a secret or a visitor id"
done
! grep -rq "${admin: -32}" "$folder/node1" || fail "a secret is stored"

certs=$folder/certs
souk cert authority "$certs" > /dev/null && souk cert node "$certs" node --host "$loopback" > /dev/null
node_start 2 --restore "$folder/backup" --tls-certificate "$certs/node.pem" --tls-key "$certs/node.key" \
  --tls-client-authority "$certs/authority.pem" --require-roles true
await "the restored node" 60 test -s "$folder/node2/ports.json"
SOUK_ADDRESS=$(address 2)
export SOUK_TLS_AUTHORITY=$certs/authority.pem
SOUK_API_KEY=$admin souk key list > /dev/null || fail "a key instead of a certificate"
SOUK_API_KEY=$shop fails UNAUTHENTICATED sku get MUG
fails UNAUTHENTICATED sku get MUG
url=https://$loopback:$(port 2 http)
as "$page" https://shop.test
post RecommendService/Recommend "{\"visitorId\": \"$visitor\"}" --cacert "$certs/authority.pem" --interface 127.0.0.6
expect 200
node_stop 2
