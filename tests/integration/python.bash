# SPDX-License-Identifier: Apache-2.0
# Cases in Python (nodes.py) against running nodes. Sourced behind cluster.bash.
if ! command -v grpc_python_plugin > /dev/null || ! /usr/bin/python3 -c 'import grpc, google.protobuf' 2> /dev/null; then
  echo "python3-grpcio or grpc_python_plugin is missing; run deploy/install-deps"
  exit 77
fi

python_with() { # FILE NODE...
  local here file=$1 node nodes=()
  here=$(dirname "${BASH_SOURCE[0]}")
  shift
  for node; do nodes+=("$(address "$node")" "${node_pid[$node]}"); done
  (cd "$here/../../proto" && protoc -I . -I /usr/include --python_out="$folder" --grpc_python_out="$folder" \
    --plugin=protoc-gen-grpc_python="$(command -v grpc_python_plugin)" souk/v1/*.proto)
  PYTHONPATH=$folder /usr/bin/python3 -B "$here/$file" "${nodes[@]}" || fail "$file"
}
