#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# Format 4: the purchases of a deleted sub-profile, a receipt with an excess, and a line that is split by distance.
#     folder_4_profiles.sh BUILD --write    writes folder_4_profiles/
format=4_profiles
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

fill() {
  souk call UpsertLocation '{"location": {"locationId": "far", "latitudeE7": 400000000, "longitudeE7": 130000000}}'
  souk call UpsertLocation '{"location": {"locationId": "near", "latitudeE7": 520000000, "longitudeE7": 130000000}}'
  souk sku put KITE --price '10.00 EUR'
  souk stock set KITE near 20
  souk delivery put PO-1 KITE far 50 --expected 2040-01-01
  souk delivery receive PO-1 KITE far 55 --allow-excess
  order=$(held KITE:61 --split --near 52,13)
  souk hold commit "$order" --customer ada --profile mia
  souk customer delete-profile ada mia --yes
  souk hold cancel "$order" KITE:1@far
}

look() {
  souk stock list -o json | jq -c '[.levels[] | [.location_id, .on_hand, .committed]] | sort'
  souk customer insights ada -o json | jq -r '.customers[0].spend[0].total'
  souk customer export ada | grep -o 'souk-deleted:[0-9a-f]*\|KITE'
}

if [ "${2:-}" = --write ]; then write_format; else check_format; fi
