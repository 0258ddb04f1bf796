#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 90
# Who gets data from the console: a browser on the node's machine, or any role
# through `souk console`. A request from 127.0.0.6 stands for one from another machine.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
loopback=127.0.0.1 # as in the certificate

expect() { # WHAT STATUS TEXT CURL_ARGUMENT...
  local status
  status=$(curl -sSi --noproxy '*' -m 20 -o "$folder/reply" -w '%{http_code}' "${@:4}")
  if [ "$status" != "$2" ] || ! grep -qF -- "$3" "$folder/reply"; then
    fail "$1: $(cat "$folder/reply")"
  fi
  [ "$2" = 200 ] || ! grep -q Secret "$folder/reply" || fail "$1: data in an error"
  echo "ok - $1"
}

node_up 1
souk_at 1 sku put MUG --name "Secret mug" > /dev/null
web=http://127.0.0.1:$(port 1 admin)
mug=(-G --data-urlencode 'request={"sku_id": "MUG"}')

expect "the page has a strict policy" 200 "Content-Security-Policy: default-src 'none'" "$web/"
expect "scripts have their type" 200 "Content-Type: text/javascript" "$web/main.js"
expect "no other file is served" 404 "try /metrics" --path-as-is "$web/../ports.json"
expect "loopback reads a SKU" 200 "Secret mug" "${mug[@]}" "$web/api/GetSku"
expect "an error names its cause" 400 colour -G -d 'request={"colour":1}' "$web/api/GetSku"
expect "a NUL does not cut a request short" 400 NUL "$web/api/ListSkus?request=%7B%7D%00x"
for method in DeleteSku CatalogService/DeleteSku ExportCustomer; do
  expect "$method is not offered" 404 "does not call" "${mug[@]}" "$web/api/$method"
done
expect "POST is refused" 405 GET -d x "$web/api/GetSku"
expect "another machine gets probes" 200 live --interface 127.0.0.6 "$web/health/live"
expect "another machine gets no data" 403 "souk console" --interface 127.0.0.6 "$web/api/ListSkus"
for header in "X-Forwarded-For: 192.0.2.1" "Forwarded: for=192.0.2.1" "Sec-Fetch-Site: cross-site" \
  "Sec-Fetch-Site: same-site" "Host: shop.example"; do
  expect "no data with $header" 403 "" -H "$header" "$web/api/ListSkus"
done
node_stop 1

node_up 1 --console off
web=http://127.0.0.1:$(port 1 admin)
expect "console: off" 404 "try /metrics" "$web/api/ListSkus"
node_stop 1

certs=$folder/certs
{
  "$bin/souk" cert authority "$certs"
  "$bin/souk" cert node "$certs" node --host 127.0.0.1
  "$bin/souk" cert client "$certs" operator --role operator
  "$bin/souk" cert client "$certs" shop --role storefront
  "$bin/souk" cert client "$certs" analyst --role analyst
  "$bin/souk" cert client "$certs" support --role support
  "$bin/souk" cert client "$certs" wms --role warehouse --location berlin,köln
} > "$folder/certs.log" 2>&1 || fail "souk cert"
operator=(--tls-authority "$certs/authority.pem" --tls-certificate "$certs/operator.pem"
  --tls-key "$certs/operator.key")
node_start 1 --tls-certificate "$certs/node.pem" --tls-key "$certs/node.key" \
  --tls-client-authority "$certs/authority.pem" --require-roles true
serves() { souk_at 1 "${operator[@]}" sku get MUG; }
await "the node to serve with TLS" 30 serves
expect "loopback is no way around client certificates" 503 "souk console" \
  "http://127.0.0.1:$(port 1 admin)/api/ListSkus"

console_start() { # OPTION...; sets console, url, web and token
  : > "$folder/url"
  "$bin/souk" console --address "$(address 1)" "$@" -o json > "$folder/url" 2> "$folder/console.log" &
  console=$!
  await "souk console to print its address" 30 grep -q token= "$folder/url"
  url=$(jq -r .url "$folder/url")
  web=${url%/\?*} token=${url#*token=}
}

console_stop() {
  kill "$console"
  wait "$console" || fail "souk console did not stop cleanly"
}

api() { curl -sS --noproxy '*' -m 20 "${@:2}" "$web/api/$1?token=$token"; }

# GetCaller must list a method exactly if the node admits it.
expect_role() { # ROLE ALLOWED DENIED
  local method listed denied
  api GetCaller > "$folder/caller"
  [ "$(jq -r .role "$folder/caller")" = "$1" ] || fail "not $1: $(cat "$folder/caller")"
  for method in ListSkus ListMovements GetClusterHistory GetMerchandising ListRedemptions ListTimeline \
    GetCustomer Recommend; do
    listed=$(jq --arg name "/$method" 'any(.methods[]; endswith($name))' "$folder/caller")
    denied=$([ "$(api "$method" -o /dev/null -w '%{http_code}')" = 403 ] && echo true || echo false)
    [ "$listed" != "$denied" ] || fail "$1 and $method: listed $listed, denied $denied"
    [ "$method" != "$2" ] || [ "$listed" = true ] || fail "$1 may not call $2"
  done
  expect "$1 reads through $2, but not $3" 403 "may not call $3" "$web/api/$3?token=$token"
}

while read -r name role allowed denied; do
  console_start "${operator[@]/operator./$name.}"
  expect_role "$role" "$allowed" "$denied"
  console_stop
done << END
shop storefront Recommend GetClusterHistory
analyst analyst GetClusterHistory GetCustomer
support support ListTimeline ListMovements
wms warehouse ListMovements ListTimeline
END
[ "$(jq -c '[.name, .location_ids]' "$folder/caller")" = '["wms",["berlin","köln"]]' ] ||
  fail "the warehouse is $(cat "$folder/caller")"

souk_at 1 "${operator[@]}" key create --role support -o json | jq -r .secret > "$folder/key"
console_start "${operator[@]}" --api-key-file "$folder/key"
expect_role support ListTimeline GetClusterHistory
console_stop

console_start "${operator[@]}"
expect "souk console serves the page" 200 "Souk console" "$url"
expect "its token reads a SKU" 200 "Secret mug" "${mug[@]}" "$web/api/GetSku?token=$token"
expect "no token reads nothing" 403 token "$web/api/ListSkus"
expect "a wrong token reads nothing" 403 token "$web/api/ListSkus?token=${token%?}x"
api GetClusterHistory | jq -e '.nodes[0].certificates | map(.setting) == ["tls_certificate", "tls_client_authority"]
  and all(.expire_time > (now | todate))' > /dev/null || fail "certificates: $(api GetClusterHistory)"
echo "ok - the history has the expiry of certificates"
console_stop
