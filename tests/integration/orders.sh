#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 90
# An order from cart to return through the CLI, with its SKUs on several shards.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
node_up 1 --hash-seed 7

# says TEXT ARGUMENT...: the command succeeds, and its JSON contains TEXT.
says() {
  said=$(souk_at 1 "${@:2}" -o jsonl 2>&1) || fail "souk ${*:2}: $said"
  [[ ${said// /} == *"$1"* ]] || fail "souk ${*:2} does not say $1: $said"
}
refuses() {
  said=$(souk_at 1 "${@:2}" 2>&1) && fail "souk ${*:2} succeeds: $said"
  [[ $said == *"$1"* ]] || fail "souk ${*:2} does not say $1: $said"
}
held() { [[ ${said// /} =~ \"hold_id\":\"([^\"]*) ]] && echo "${BASH_REMATCH[1]}"; }
ago() { date -u -d "$1 minutes ago" +%FT%TZ; }

for location in berlin hamburg; do says "$location" location put "$location"; done
for sku in MUG TEA PHONE CARD; do says "$sku" sku put "$sku"; done
says '"untracked"' sku tracking CARD untracked
refuses SKU_UNTRACKED stock adjust CARD berlin +1

says '"on_hand":20' stock set MUG berlin 20 --occurred "$(ago 60)"
says '"on_hand":17' stock adjust MUG berlin -3 --occurred "$(ago 5)"
says '"on_hand":7' stock set MUG berlin 10 --occurred "$(ago 10)"
says '"superseded":true' stock adjust MUG berlin -2 --occurred "$(ago 15)"
says '"occurred_time"' stock movements MUG --limit 1
refuses 'unit and unit_exponent' sku put MUG --unit kg --unit-exponent 3
says ERP sku put ERP
says '"on_hand":10' stock set ERP berlin 10 --occurred "$(ago 60)"
says held hold create ERP:3
late=$(held)
says committed hold commit "$late"
says '"on_hand":7' stock set ERP berlin 7 --occurred "$(ago 10)"
says fulfilled hold fulfil "$late" --occurred "$(ago 30)"
says '"returned":1' hold return "$late" ERP --occurred "$(ago 20)"
says committed hold unship "$late" --occurred "$(ago 30)"
says '"on_hand":7' stock get ERP berlin
says berlin stock count start late berlin
says '"on_hand":5' stock set ERP berlin 5
says 1 stock count submit late ERP=6
says '"superseded":1' stock count close late
echo "ok - dated updates"

says '"on_hand":2' stock adjust PHONE berlin +2 --lot L7 --serials A17,A18 --reference PO-1
refuses 'one serial number for each unit' stock adjust PHONE berlin +2 --serials A19
says TEA stock set TEA berlin 2 --backorder-limit 5
says TEA stock set TEA hamburg 2
refuses INSUFFICIENT_STOCK hold create TEA:3
says '"allAvailable":true' call CheckAvailability \
  '{"lines": [{"skuId": "TEA", "quantity": 3}, {"skuId": "CARD", "quantity": 99}], "allowSplit": true}'
says '"hamburg"' hold create TEA:3 CARD --split --owner guest
guest=$(held)
says held hold create MUG:4 PHONE:2 --owner anna
order=$(held)
says '"CARD"' hold merge "$order" "$guest"
says released hold get "$guest"
says committed hold commit "$order" --require-stock
says '"backordered":4' hold create TEA:4@berlin MUG --backorder --ttl 1h
echo "ok - carts"

says '"shipped":1' hold fulfil "$order" PHONE --lot L7 --serials A18 --request-id ship-1 --request-time "$(ago 0)"
refuses 'lines[1].quantity: requested 2, but the order has 1' hold fulfil "$order" MUG PHONE:2
says '"cancelled":1' hold cancel "$order" MUG
refuses "lines[1]: requested 9, available 3 of SKU 'MUG'" hold edit "$order" remove PHONE add MUG:9
says '"cancelled":1' hold edit "$order" remove PHONE add MUG
says MUG stock set MUG berlin 1
refuses INSUFFICIENT_STOCK hold fulfil "$order"
says '"on_hand":2' stock get TEA hamburg
says '"state":"fulfilled"' hold fulfil "$order" --deducted
says '"returned":1' hold return "$order" PHONE --serials A18 --damaged --to hamburg
refuses EXCEEDS_ORDER hold return "$order" PHONE
refuses "no location 'rome'" hold return "$order" MUG --to rome
says '"damaged":1' stock get PHONE hamburg
says '"reason":"return"' stock movements --serial A18
[ "$(wc -l <<< "$said")" = 3 ] || fail "the serial number has not 3 movements: $said"
says '"reason":"fulfil"' stock movements PHONE --lot L7
says A17 stock movements --reference PO-1
says '' stock audit
echo "ok - shipments, edits and returns"

customer() { says "$1" call UpsertCustomer "{\"customer\": {\"customerId\": \"anna\", $2}, \"updateMask\": \"$3\"}"; }
says gold customer put anna club=gold --no-evidence
customer '"personalizationWithdrawn":true,"evidenceWithdrawn":true' '"consent": {"personalizationWithdrawn": true}' \
  consent.personalizationWithdrawn
customer gold '"attributes": [{"name": "city", "text": "Jena"}]' attributes.city
says '"personalization":false,"evidence":false' customer get anna
says gold customer consent anna evidence granted
says '"personalization":false,"evidence":true' customer get anna
refuses 'customer.consent: required' call UpsertCustomer '{"customer": {"customerId": "anna"}, "updateMask": "consent"}'
echo "ok - a customer is updated field by field"

says '"marketing":true' customer consent anna marketing granted
says '"marketing":true' customer put anna --no-personalization
printf 'customer_id,marketing_consent\nanna,no\nbea,yes\n' > "$folder/marketing.csv"
says '"applied":2' import customers "$folder/marketing.csv"
says '"consent":{"personalization":false,"evidence":true}' customer get anna
says '' export customers "$folder/customers.csv"
grep -q '^bea,true,true,true' "$folder/customers.csv" || fail "exported: $(cat "$folder/customers.csv")"
echo "ok - marketing consent is opt-in, and only a write that names it changes it"
