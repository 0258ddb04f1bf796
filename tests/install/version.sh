#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk souk-load
# Every installed program prints its name and the same version.
set -eu
read -r _ version < <("$1/bin/souk" --version)
for program in soukd souk souk-load; do
  printed=$("$1/bin/$program" --version)
  [[ $printed == "$program ${version:?}"* ]] || { echo "not ok - $program printed '$printed'" && exit 1; }
  echo "ok - $printed"
done
