#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 60
# The client that docs/getting-started.md shows, run as it stands there against a fresh node.
set -eu
bin=$1/bin
top=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d "${TMPDIR:-/tmp}/souk-readme-XXXXXX")
server=""

finish() {
  if [ -n "$server" ]; then
    kill "$server" 2>/dev/null || true
    wait "$server" 2>/dev/null || true
  fi
  rm -rf "$work"
}
trap finish EXIT

for needed in protoc grpc_python_plugin; do
  command -v "$needed" >/dev/null || {
    echo "probe failed: no $needed"
    exit 77
  }
done
sed -n '/^```python$/,/^```$/p' "$top/docs/getting-started.md" | sed '1d;$d' >"$work/client.py"
[ -s "$work/client.py" ] || {
  echo "not ok - the page shows no Python client"
  exit 1
}
# The sources of the Python package and its one dependency that Debian lacks, without a download.
PYTHONPATH="$top/client/sdk" /usr/bin/python3 -B -c 'import pathlib, sys
from generate import api, stage
stage.stage(api.read(), "python", pathlib.Path(sys.argv[1]))' "$work/py"
(cd "$top" && protoc -I proto --python_out="$work/py" proto/google/rpc/*.proto)
echo "import google; google.__path__.append('$work/py/google')" >"$work/py/sitecustomize.py"

"$bin/soukd" --dir "$work/data" --port 0 --log-level warn &
server=$!
for _ in $(seq 400); do
  [ -s "$work/data/ports.json" ] && break
  kill -0 "$server"
  sleep 0.05
done
port=$(/usr/bin/python3 -c 'import json, sys; print(json.load(open(sys.argv[1]))["client"])' \
  "$work/data/ports.json")

sed -n '/^## Add stock/,/^## Reserve/s/^\$ //p' "$top/docs/getting-started.md" |
  PATH="$bin:$PATH" SOUK_ADDRESS="127.0.0.1:$port" bash -e >/dev/null
said=$(PYTHONPATH="$work/py" /usr/bin/python3 "$work/client.py" "127.0.0.1:$port")
echo "$said"
case "$said" in
"refund 4.50 EUR") echo "ok - the documented client sells two packs of tea and refunds one" ;;
*)
  echo "not ok - the documented client: one returned pack refunds its price"
  exit 1
  ;;
esac
