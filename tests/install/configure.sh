#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: none
# Configuring names all missing libraries at once, and the manual and install-deps know each.
set -eu
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
  cat "$work/log"
  echo "FAIL: $*"
  exit 1
}

! env -u SOUK_WERROR -u PKG_CONFIG_PATH PKG_CONFIG_LIBDIR="$work" cmake --preset release -B "$work" \
  -DCMAKE_FIND_ROOT_PATH="$work" -DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY > "$work/log" 2>&1 ||
  fail "it configured without any library"
missing=$(sed -n 's/.*(Debian: \(.*\))$/\1/p' "$work/log" | sort)
diff <(deploy/install-deps --tests --list | grep -e '-dev$' | sort) - <<< "$missing" ||
  fail "the missing libraries are not those of deploy/install-deps"
for package in $missing; do
  grep -qF "\`$package\`" docs/building.md || fail "docs/building.md lacks $package"
done
echo "ok - one error names every missing library"

grep -Eqx 'SOUK_WERROR:BOOL=(OFF)?' "$work/CMakeCache.txt" || fail "the release preset fails on warnings"
echo "ok - the release preset does not fail on warnings"
