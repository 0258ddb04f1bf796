# SPDX-License-Identifier: Apache-2.0
# What the tests of backups share. Sourced after cluster.bash.
# shellcheck shell=bash disable=SC2154

refused() { # WORDS COMMAND...
  local words=$1
  shift
  ! "$@" > "$folder/refused.out" 2>&1 || fail "not refused: $*"
  grep -q "$words" "$folder/refused.out" || fail "$* said: $(cat "$folder/refused.out")"
}

names() { "$bin/souk" backup list "$1" -o json | jq -r '[.backups[].name] | join(" ")'; }
