#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# targets: repack
# timeout: 60
# Messages whose fields arrive in several parts decode as they do in Python's protobuf.
set -eu
build=${1:?the build directory}
top=$(cd "$(dirname "$0")/../.." && pwd)
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

if ! /usr/bin/python3 -c 'import google.protobuf' 2> /dev/null; then
    echo "python3-protobuf is not installed"
    exit 77
fi
protoc -I "$top/proto" -I "$top" -I /usr/include --python_out="$folder" \
    "$top"/proto/souk/v1/*.proto "$top"/proto/google/rpc/*.proto "$top/tests/unit/json/sample.proto"
PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$folder" \
    /usr/bin/python3 "$top/tests/interop/merge/compare.py" "$build/bin/tests/repack" "${2:-1}"
