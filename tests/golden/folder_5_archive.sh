#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk souk_faults
# timeout: 120
# An archive of format 1, at feature level 5: an order, two splits, a mistake, and then an erasure and a revocation.
# The programs run on a fixed date, so nothing expires.
#     folder_5_archive.sh BUILD --write    writes folder_5_archive/
format=5_archive
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"
written=2026-01-01T12:00:00Z

faults_begin 1
clients_in=${node_in[1]}
set_clock() { faults_set 1 $(($(date -d $written +%s) + $1 - EPOCHSECONDS)) 0; } # SECONDS after $written
cut_time() { souk backup archive "$folder/backups" --once -o json | jq -er .restore_time; }

fill() {
  souk location put main
  for customer in ada eve; do souk customer put $customer; done
  souk key create --role storefront --name shop
  cut_time
  for sku in TEA MUG PAN; do souk sku put $sku --price '6.00 EUR' && souk stock adjust $sku main +20; done
  souk hold commit "$(held TEA:3 MUG PAN:2)" --customer ada
  souk shard split 1
  souk shard split 5
  souk stock adjust TEA main +5
  cut_time > "$golden/before_mistake.txt"
  souk stock set TEA main 4
  souk customer erase eve --yes
  souk key revoke "$(souk key list -o json | jq -er '.keys[0].key_id')"
  cut_time
}

look() {
  souk stock list -o json | jq -c '[.levels[] | [.sku_id, .on_hand, .committed]] | sort[]'
  souk status -o json | jq -c '[.shards[].shard_id] | sort'
  souk key list -o json | jq -c '.keys[] | [.name, .revoke_time != null]'
  for customer in ada eve; do souk customer get $customer > /dev/null 2>&1 && echo "$customer exists" || echo "no $customer"; done
}

restored() { # FETCH-FLAG...
  rm -rf "$folder/node1" "$folder/fetched"
  $clients_in "$bin/souk" backup fetch "$folder/backups" "$folder/fetched" "$@" > /dev/null || fail "backup fetch"
  node_up 1 --restore "$folder/fetched"
  look
  souk stock audit > /dev/null 2>&1 || fail "the audit"
  node_stop 1
}

if [ "${2:-}" = --write ]; then
  set_clock 0
  mkdir -p "$golden"
  node_up 1
  fill > /dev/null
  look > "$golden/expected.txt"
  tar -C "$folder" --owner 0 --group 0 --numeric-owner -cJf "$golden/archive.tar.xz" backups
  exit
fi
set_clock 60
tar -C "$folder" -xJf "$golden/archive.tar.xz"
restored > "$folder/last.txt"
diff -u "$golden/expected.txt" "$folder/last.txt" >&2 || fail "the archive gives other data now"
echo "ok - an archive of format 1 restores its last cut"
restored --until "$(< "$golden/before_mistake.txt")" > "$folder/earlier.txt"
sed 's/"TEA",4,/"TEA",25,/' "$golden/expected.txt" | diff -u - "$folder/earlier.txt" >&2 || fail "the earlier cut gives other data now"
echo "ok - it restores an earlier cut, with the later erasure and revocation"
