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
audited() { souk_at "$1" stock audit > "$folder/audit.out" 2>&1 || fail "audit: $(cat "$folder/audit.out")"; }

backup_is() { # NODE CONDITION ARGUMENT...
  souk_at "$1" backup "${@:3}" -o json > "$folder/out.json" 2> "$folder/out.err" || fail "backup ${*:3}: $(< "$folder/out.err")"
  jq -e "$2" "$folder/out.json" > /dev/null || fail "backup ${*:3}: $(< "$folder/out.json")"
}

exported() { # NODE: all that can be exported, sorted
  local kind
  for kind in locations products catalog prices kits identifiers stock allotments lots deliveries customers events orders; do
    souk_at "$1" export $kind "$folder/export.jsonl" > "$folder/export.out" 2>&1 || fail "export $kind: $(< "$folder/export.out")"
    jq -c 'if .souk_persona then .souk_persona |= sort else . end' "$folder/export.jsonl" | sort
    rm "$folder/export.jsonl"
  done
}

exports_as() { # NODE FILE
  exported "$1" > "$folder/found.state"
  diff "$2" "$folder/found.state" > "$folder/diff.out" || fail "node $1 differs from $2: $(head -n 6 "$folder/diff.out")"
  audited "$1"
}
