#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# all: only
# ci: always
# deploy/nginx.conf in a real nginx, with the settings that docs/http.md gives.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=http.bash
. "$(dirname "$0")/http.bash"
top=$(cd "$(dirname "$0")/../.." && pwd)
cluster_begin "$1"
unpack_programs nginx

# shellcheck disable=SC2016  # The backticks are Markdown's.
sed -n '/^```yaml/,/^```/{/^http_/p}' "$top/docs/http.md" > "$folder/soukd.yaml"
node_up 1 --config "$folder/soukd.yaml" --http-port 0 --audit-log "$folder/audit"
"$bin/souk" cert authority "$folder" > /dev/null
"$bin/souk" cert node "$folder" souk --host "$loopback" > /dev/null
cat > "$folder/nginx.conf" << END
daemon off; master_process off; pid nginx.pid; events {}
http {
  access_log off;
  $(printf '%s_temp_path temp;' client_body proxy fastcgi uwsgi scgi)
  $(sed "s|127.0.0.1:7480|$loopback:$(port 1 http)|; s|listen 443|listen $loopback:7443|; s|/etc/nginx|$folder|" "$top/deploy/nginx.conf")
}
END
nginx -p "$folder" -c nginx.conf -e stderr 2> "$folder/nginx.log" &
url=https://$loopback:7443
curl_flags=(--noproxy '*' --cacert "$folder/authority.pem")
await "the health path" 30 curl -fsS "${curl_flags[@]}" "$url/health/ready"
post CatalogService/ListSkus '{}' --interface 127.0.1.9
refused 401 UNAUTHENTICATED
jq -se 'any(.event == "denied" and .peer == "ipv4:127.0.1.9:0")' "$folder/audit" > /dev/null || fail "the audit log"
echo "ok - only the health path needs no credential, and the audit log names the client"

key=$(souk_at 1 key create --role publishable --origin https://shop.test --address-rate 1 -o json | jq -r .secret)
curl_flags+=(-H "Authorization: Bearer $key" -H "Origin: https://shop.test")
for shopper in $(seq 150); do
  post KeyService/CreateVisitor '{}' --interface "127.0.1.$shopper"
  [ "$code" = 200 ] || fail "shopper $shopper got $code"
done
echo "ok - 150 shoppers each have their own rate limit"

for forged in $(seq 100); do
  post KeyService/CreateVisitor '{}' --interface 127.0.2.1 -H "X-Forwarded-For: 127.0.3.$forged"
  [ "$code" = 200 ] || break
done
refused 429 QUOTA
echo "ok - a shopper cannot choose an address"

post KeyService/CreateVisitor '' -X OPTIONS -H 'Access-Control-Request-Headers: traceparent'
[[ $(header Access-Control-Allow-Headers) == *Traceparent* ]] || fail "a page may not send traceparent"
echo "ok - a page may send its trace context"

node_stop 1
node_up 1 --http-port 0 --http-trusted-proxies 127.0.4.1
url=http://$loopback:$(port 1 http)
post KeyService/CreateVisitor '{}' --interface 127.0.4.1 -H 'X-Forwarded-For: 127.0.0.1'
refused 401 UNAUTHENTICATED
echo "ok - a forwarded loopback address does not replace TLS"
