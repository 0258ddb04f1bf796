#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 300
# all: only
# Requests work with very many shards, and with one.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
python -c '
import random
chance = random.Random(1)
print("InvoiceNo,StockCode,Description,Quantity,InvoiceDate,UnitPrice,CustomerID,Country")
for invoice in range(8000):
    for sku in chance.sample(range(20001, 20301), 10) + chance.sample(range(20301, 24000), 20):
        print(f"{500000 + invoice},{sku},THING,1,2011-{1 + invoice // 1000:02}-01 08:00:00,1.0,{12000 + invoice % 2000},France")
' > "$folder/invoices.csv"

node_up 4 --customer-shards 64 --sku-shards 16
souk_at 4 import online-retail "$folder/invoices.csv" > /dev/null 2>&1 || fail "the invoices"
for placement in bought-together also-bought for-you session; do
  souk_at 4 call Recommend "{\"placement\": \"$placement\", \"budget\": {\"soft\": \"5s\"},
    \"sessionItems\": [$(seq -s, -f '"%g"' 20001 20050)]}" | grep '"items"' > /dev/null || fail "$placement"
done
node_stop 4
echo "ok - a large cart gets recommendations from 64 customer shards"

node_up 1 --sku-shards 1
souk_at 1 cluster init > /dev/null 2>&1
for node in 2 3; do node_up $node --join "$(peer_address 1)"; done
settled=${settled/== 6/== 3}
await_settled 1 "1, 2, 3"
{ echo sku_id,name && seq -f 'S%g,thing' 200000; } > "$folder/skus.csv"
souk_at 3 import catalog "$folder/skus.csv" > "$folder/import.log" 2>&1 &
import=$!
for turn in {1..2000}; do
  kill -0 $import 2> /dev/null || break
  souk_at 3 shard transfer 1 $((turn % 2 + 1)) > /dev/null 2>&1 || true
done
wait $import || fail "the import"
souk_at 3 sku get S200000 > /dev/null || fail "the last row is missing"
echo "ok - an import into one SKU shard survives changes of leader"
