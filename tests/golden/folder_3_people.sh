#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# The rest of format 3, beside folder_3.sh: buyers, copies, merged accounts, consent and erasure markers.
# Nothing here may depend on the date: markers and orders expire.
#     folder_3_people.sh BUILD --write    writes folder_3_people/
format=3_people
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

fill() {
  souk location put leipzig
  for sku in JUG MUG TEA; do
    souk sku put $sku --price '9.00 EUR'
    souk stock set $sku leipzig 20
  done
  souk limit set consent_opt_in 1
  for customer in ada ada-at-work; do souk customer put $customer --consent; done
  order=$(held JUG:1 MUG:3)
  souk hold commit "$order" --visitor phone
  souk hold cancel "$order" MUG:1
  souk customer link ada phone
  souk events record purchase TEA --customer ada-at-work --profile mia --price '5.00 EUR'
  souk customer merge ada ada-at-work --yes
  souk customer consent tablet personalization granted --visitor
  souk events record view TEA --customer ben
  souk customer erase ben --yes
  await "opt-in" 30 withdrawn stranger
}

withdrawn() { souk customer insights "$1" --visitor 2>&1 | grep -q personalization_withdrawn; }

look() {
  souk customer insights ada -o json | jq -c '.customers[0].spend | map(.total)'
  souk customer persona ada -o json | jq -c '[(.links | map(.visitor_id)), .merged_customer_ids, (.profiles | map(.profile_id))]'
  souk customer export ada -o json | jq -c '[.events[] | [.kind, .sku_id, .quantity]] | sort'
  souk segment members --when 'customer.spend.EUR = 32'
  for visitor in stranger tablet; do if withdrawn $visitor; then echo "$visitor has not agreed"; fi; done
  souk stock audit
}

if [ "${2:-}" = --write ]; then write_format; else check_format; fi
