#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Prints the directory that holds soukd and souk of a release, for compatibility tests.
#     released.sh BUILD [0.1|0.2|0.3|0.4]     builds the release from git history beside BUILD, once
# SOUK_RELEASED_BIN (0.1) and SOUK_RELEASED_0_N_BIN (0.N) name existing builds instead.
# Exit 77: the history lacks the release.
set -eu
release=${2:-0.1}
# CI builds releases cold, where optimization and ccache only add time.
options=(-DCMAKE_C_FLAGS=-O0 -DCMAKE_C_COMPILER_LAUNCHER=)
case $release in
0.1) commit=154885e existing=${SOUK_RELEASED_BIN:-} ;;
0.2) commit=7e9ca7f0 existing=${SOUK_RELEASED_0_2_BIN:-} ;;
0.3) commit=9ff58009 existing=${SOUK_RELEASED_0_3_BIN:-} ;;
0.4)
    commit=53c4fc31 existing=${SOUK_RELEASED_0_4_BIN:-}
    options+=(-DSOUK_UNITY=ON)
    ;;
*)
    echo "released.sh: there is no release $release" >&2
    exit 2
    ;;
esac
if [ -n "$existing" ]; then
    echo "$existing"
    exit 0
fi
top=$(cd "$(dirname "$0")/../.." && pwd)
if ! git -C "$top" cat-file -e "$commit^{commit}" 2> /dev/null; then
    echo "probe failed: commit $commit is not in this clone; run git fetch --unshallow"
    exit 77
fi
work=$(cd "$1/.." && pwd)/released-$release
mkdir -p "$work/source"
exec 9> "$work/lock"
flock 9
if [ ! -e "$work/done" ]; then
    git -C "$top" archive "$commit" | tar -x -C "$work/source"
    {
        cmake -S "$work/source" -B "$work/build" -G Ninja "${options[@]}" \
            -DSOUK_TESTS=OFF -DSOUK_BENCH=OFF -DGRPC_PROTO_ROOT="$top/proto" &&
            ninja -C "$work/build" soukd souk
    } > "$work/log" 2>&1 || {
        tail -n 20 "$work/log" >&2
        exit 1
    }
    touch "$work/done"
fi
echo "$work/build/bin"
