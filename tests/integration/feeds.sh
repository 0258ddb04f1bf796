#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# Feeds from a shell: watches with a token file, exports since a time, and the format of a file's name.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
node_up 1
souk() { souk_at 1 "$@"; }
same() { [ "$2" = "$3" ] || fail "$1: '$2', not '$3'"; }
refused() { # PATTERN COMMAND...
  local pattern=$1 said
  shift
  if said=$(souk "$@" 2>&1); then fail "souk $* succeeded"; fi
  grep -qE -e "$pattern" <<< "$said" || fail "souk $*: $said"
}
column() { tail -n +2 | cut -d, -f"$1" | sort | paste -sd' '; }
token=$folder/token out=$folder/out

{
  souk location put berlin
  for id in OLD NEW; do
    souk product put "P-$id"
    souk sku put "$id"
    souk stock set "$id" berlin 10
    souk customer put "c-$id"
  done
  souk customer put c-linked
  souk customer link c-linked v1
} > /dev/null

# A watch that is killed resumes after what it had printed.
"$bin/souk" --address "$(address 1)" stock watch --token-file "$token" -o jsonl > "$out" 2> /dev/null &
node_pid[9]=$!
await "the first token" 20 grep -q . "$token"
same "the snapshot" "$(wc -l < "$out")" 2
node_kill 9
souk stock adjust OLD berlin +1 --reason receipt > /dev/null
changes() { souk stock watch --token-file "$token" --limit 1 "$@" 2> "$folder/said"; }
same "after a kill" "$(changes -o jsonl | jq -c '[.event, .on_hand]')" '["change",11]'
grep -q "the token is in $token" "$folder/said" || fail "$(< "$folder/said")"

# Output that is lost does not move the token, and -o json stores it at the end.
earlier=$(< "$token")
souk stock adjust OLD berlin +1 --reason receipt > /dev/null
for format in jsonl json; do
  if changes -o $format > /dev/full; then fail "a full disk went unnoticed"; fi
done
same "after a full disk" "$(changes -o json | jq -c '[.events[].on_hand]')" '[12]'
[ "$(< "$token")" != "$earlier" ] || fail "-o json stored no token"
same "--token overrides" "$(changes --token "$earlier" -o jsonl | jq .on_hand)" 12

# The other watches read the file too, and nothing else is overwritten.
for kind in hold trigger; do refused 'BAD_TOKEN|INVALID' $kind watch --token-file "$token"; done
refused "delete $token to start again" hold watch --token-file "$token"
refused 'other than a token' stock watch --token-file "$out"
same "a file that is no token" "$(wc -l < "$out")" 2
refused 'not a regular file' stock watch --token-file "$folder"
refused 'No such file' stock watch --token-file "$folder/none/token"

sleep 0.1
since=$(date -u +%FT%T.%3NZ)
sleep 0.1
{
  souk product put P-NEW --name changed
  souk sku put NEW --name changed
  souk hold create NEW
  souk customer put c-NEW tier=gold
} > /dev/null
exported() { souk export "$1" - "${@:2}" 2> /dev/null; }
same products "$(exported products --since "$since" | column 1)" P-NEW
same catalog "$(exported catalog --since "$since" | column 1)" NEW
same stock "$(exported stock --since "$since" | column 1)" NEW
same customers "$(exported customers --since "$since" | column 1)" "c-NEW c-linked"
printf '%s\n' time,kind,sku_id,customer_id 2025-01-01,view,A,c-OLD 2025-02-01,view,B,c-OLD 2025-03-01,view,C,c-OLD \
  > "$folder/events.csv"
souk import events "$folder/events.csv" > /dev/null 2>&1
same events "$(exported events --since 2025-02-01 --until 2025-03-01 | column 3)" B
same "the count" "$(souk export catalog "$folder/new.csv" --since "$since" -o json 2> /dev/null | jq .rows)" 1

refused 'CSV or JSON Lines, not .parquet' export catalog "$folder/x.parquet"
refused 'not compressed' export catalog "$folder/x.csv.GZ"
same "refused exports" "$(find "$folder" -maxdepth 1 -name 'x.*')" ""
souk export catalog "$folder/x.json" --format jsonl > /dev/null 2>&1
same --format "$(jq -r .sku_id "$folder/x.json" | sort | paste -sd' ')" "NEW OLD"

printf '%s\n' sku_id,stock_tracking,lot_tracking EBOOK,untracked, MILK,,lots > "$folder/skus.csv"
souk sku stream "$folder/skus.csv" --source pim > /dev/null 2>&1
same "tracking in a stream" "$(exported catalog --format jsonl | jq -r 'select(.sku_id | test("EBOOK|MILK")) |
  "\(.stock_tracking)/\(.lot_tracking)"' | sort | paste -sd' ')" "null/lots untracked/null"
