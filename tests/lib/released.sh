#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Prints the directory that holds soukd and souk of release 0.1, for compatibility tests.
#     released.sh BUILD     builds the release from git history beside BUILD, once
# SOUK_RELEASED_BIN names an existing build instead. Exit 77: the history lacks the release.
set -eu
commit=154885e
if [ -n "${SOUK_RELEASED_BIN:-}" ]; then
    echo "$SOUK_RELEASED_BIN"
    exit 0
fi
top=$(cd "$(dirname "$0")/../.." && pwd)
work=$(cd "$1/.." && pwd)/released
if ! git -C "$top" cat-file -e "$commit^{commit}" 2> /dev/null; then
    echo "probe failed: commit $commit is not in this clone; run git fetch --unshallow"
    exit 77
fi
mkdir -p "$work/source"
exec 9> "$work/lock"
flock 9
if [ ! -e "$work/done" ]; then
    git -C "$top" archive "$commit" | tar -x -C "$work/source"
    {
        cmake -S "$work/source" -B "$work/build" -G Ninja -DCMAKE_C_FLAGS=-O1 \
            -DSOUK_TESTS=OFF -DSOUK_BENCH=OFF && ninja -C "$work/build" soukd souk
    } > "$work/log" 2>&1 || {
        tail -n 20 "$work/log" >&2
        exit 1
    }
    touch "$work/done"
fi
echo "$work/build/bin"
