#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# JSON over HTTP, with curl: calls, errors, limits, other origins, and TLS with roles.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=http.bash
. "$(dirname "$0")/http.bash"
top=$(cd "$(dirname "$0")/../.." && pwd)
cluster_begin "$1"

node_up 1 --http-port 0 --http-hosts souk.test --http-idle-s 1 --message-max-bytes 65536
http_port=$(port 1 http)
url=http://$loopback:$http_port

post LocationService/UpsertLocation "{$(once 1), \"location\": {\"locationId\": \"berlin\"}}"
expect 200
post CatalogService/UpsertSku "{$(once 2), \"sku\": {\"sku_id\": \"MUG\", \"name\": \"<é>\"}}"
expect 200 '.sku.name == "<é>"'
stock="{$(once 3), \"skuId\": \"MUG\", \"locationId\": \"berlin\", \"onHand\": 5}"
post StockService/SetStock "$stock" -H 'Transfer-Encoding: chunked'
expect 200 '.level.available == "5"'
session=$(header Trailer-Souk-Session-Bin)
[ -n "$session" ] || fail "no session token"
post StockService/SetStock "$stock"
[ "$(header Trailer-Souk-Replayed)" = 1 ] || fail "a repeated request is not marked"
post RecommendService/Recommend '' -H "Souk-Session-Bin: $session" -H 'Connect-Timeout-Ms: 20000'
expect 200 '.items[0].skuId == "MUG"'
post RecommendService/Recommend '{}' -H "Souk-Session-Bin: AAAA"
refused 400 BAD_TOKEN
post HoldService/CreateHold "{$(once 4), \"lines\": [{\"skuId\": \"MUG\", \"locationId\": \"berlin\", \"quantity\": 9}]}"
refused 400 INSUFFICIENT_STOCK
printf '\n\003MUG' > "$folder/packed"
type=application/proto post CatalogService/GetSku "@$folder/packed"
grep -qa '<é>' "$folder/body" || fail "no binary response"

# RecordOrder needs no request id, here or through libsouk's generic call.
order='{"order": {"source": "till", "orderNumber": "1", "version": 1, "lines": [{"skuId": "MUG", "quantity": 1, "cancelled": 1}]}}'
post OrderService/RecordOrder "$order"
expect 200 '.outcome == "RECORD_OUTCOME_CREATED"'
souk_at 1 call RecordOrder "$order" | grep -qi ignored || fail "souk call did not find the order recorded"

post CatalogService/GetSku '{"skuId": "TEA"}'
expect 404 '.code == "not_found"'
post CatalogService/GetSku '{"skuid": "MUG"}'
refused 400 INVALID skuid
post CatalogService/GetSku $'{"skuId": "\xff'
refused 400 INVALID
post CatalogService/Nothing '{}'
refused 404 UNIMPLEMENTED
post StockService/WatchStock '{}'
refused 501 UNIMPLEMENTED "over gRPC"
head -c 70000 /dev/zero | tr '\0' ' ' > "$folder/large"
for framing in 'Accept: */*' 'Transfer-Encoding: chunked' 'Expect: 100-continue'; do
  post CatalogService/GetSku "@$folder/large" -H "$framing"
  expect "$code" '.details[0].debug.reason == "TOO_LARGE"'
done
post CatalogService/GetSku '{}' -H "Long: $(head -c 9000 /dev/zero | tr '\0' a)"
refused 431 TOO_LARGE metadata_max_bytes

# Every path of the OpenAPI document is served: the decoder of its request rejects the field.
jq -r --arg url "$url" '.paths | keys[] | "url = \($url)\(.)"' "$top/docs/openapi.json" > "$folder/urls"
curl -sS --noproxy '*' --max-time 60 --json '{"noSuchField": 1}' -K "$folder/urls" |
  jq -se --argjson count "$(wc -l < "$folder/urls")" \
    'length == $count and $count > 80 and all(.message | contains("noSuchField"))' > /dev/null ||
  fail "a documented path is not served"

type=text/plain post CatalogService/GetSku '{"skuId": "MUG"}'
refused 415 INVALID Content-Type
post CatalogService/GetSku '{"skuId": "MUG"}' -H 'Origin: https://other.test'
refused 403 PERMISSION_DENIED origin
post CatalogService/GetSku '{"skuId": "MUG"}' -H 'Host: other.test' -H 'Origin: http://other.test'
refused 403 PERMISSION_DENIED http_hosts
post CatalogService/GetSku '{"skuId": "MUG"}' -H 'Host: souk.test'
expect 200

exec 3<> "/dev/tcp/$loopback/$http_port"
printf 'POST /' >&3
timeout 20 cat <&3 > /dev/null || fail "a silent client keeps its connection"
exec 3<&-
node_stop 1

certs=$folder/certs
{
  "$bin/souk" cert authority "$certs"
  "$bin/souk" cert authority "$folder/foreign"
  "$bin/souk" cert client "$folder/foreign" admin --role operator
  "$bin/souk" cert node "$certs" node --host "$loopback"
  "$bin/souk" cert client "$certs" shop --role storefront
  "$bin/souk" cert client "$certs" admin --role operator
} > /dev/null 2>&1
node_start 1 --http-port 0 --tls-certificate "$certs/node.pem" --tls-key "$certs/node.key" \
  --tls-client-authority "$certs/authority.pem" --audit-log "$folder/audit" --caller-requests-per-s 5
await "the node" 30 test -s "$folder/node1/ports.json"
url=https://$loopback:$(port 1 http)
curl_flags=(--cacert "$certs/authority.pem")
shop=(--cert "$certs/shop.pem" --key "$certs/shop.key")
post CatalogService/GetSku '{"skuId": "MUG"}'
refused 401 UNAUTHENTICATED certificate
post CatalogService/GetSku '{"skuId": "MUG"}' --cert "$folder/foreign/admin.pem" --key "$folder/foreign/admin.key"
refused 401 UNAUTHENTICATED certificate
post CatalogService/GetSku '{"skuId": "MUG"}' "${shop[@]}"
expect 200
post CustomerService/ListCustomers '{}' "${shop[@]}"
refused 403 PERMISSION_DENIED storefront
post CustomerService/ListCustomers '{}' --cert "$certs/admin.pem" --key "$certs/admin.key"
expect 200
jq -se '[.[] | select(.method | endswith("ListCustomers")) | "\(.caller) \(.event)"] ==
  ["shop denied", "admin started", "admin finished"]' "$folder/audit" > /dev/null || fail "the audit log"
curl -sS --noproxy '*' --max-time 60 "${curl_flags[@]}" "${shop[@]}" --json '{"skuId": "MUG"}' -i \
  "$url/souk.v1.CatalogService/GetSku?[1-100]" > "$folder/many"
grep -q '^Retry-After: 1' "$folder/many" || fail "no rate limit"
node_stop 1
