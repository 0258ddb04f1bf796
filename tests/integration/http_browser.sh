#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 300
# all: only
# The stock Connect client in headless Chromium. SOUK_CHROMIUM names another browser program.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
top=$(cd "$(dirname "$0")/../.." && pwd)
command -v "${SOUK_CHROMIUM:-chromium}" > /dev/null || "$top/deploy/install-deps" --browser ||
  skip "Chromium cannot be installed"
loopback=127.0.0.1 # the browser resolves nothing else
cluster_begin "$1"
npm install --no-audit --no-fund --fetch-retries=1 --fetch-timeout=30000 --prefix "$folder" \
  @connectrpc/connect@2.3.2 @connectrpc/connect-web@2.3.2 @bufbuild/protobuf@2.17.0 esbuild@0.28.2 \
  > "$folder/npm.out" 2>&1 || skip "npm cannot install the Connect client"
printf 'export * from "%s";\n' @connectrpc/connect @connectrpc/connect-web @bufbuild/protobuf \
  @bufbuild/protobuf/wkt |
  (cd "$folder" && node_modules/.bin/esbuild --bundle --global-name=stock --log-level=error > stock.js)
(cd "$top/proto" && protoc -I . -I /usr/include --include_imports -o "$folder/descriptors" \
  souk/v1/*.proto google/rpc/error_details.proto)
node_up 1 --http-port 0
/usr/bin/python3 -B -u "$top/tests/integration/http_browser.py" "$bin/souk" "$(address 1)" \
  "$(port 1 http)" "$folder" || fail http_browser.py
