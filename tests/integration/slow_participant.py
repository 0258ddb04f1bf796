# SPDX-License-Identifier: Apache-2.0
"""The case of slow_participant.sh. Each cart has lines on all shards, and their coordinators differ."""
import concurrent.futures
import time

from nodes import frozen, given, lines, run

NODE, SLOW = given()
SKUS = [f"S{number}" for number in range(40)]
CARTS = [lines(SKUS[first:] + SKUS[:first]) for first in range(8)]
SILENCE_S = 2.6  # longer than hold_prepare_ms, and shorter than an outage


def holds_and_shipments_wait_for_a_silent_shard():
    orders = [NODE.CommitHold(hold_id=NODE.CreateHold(lines=cart).hold.hold_id).hold.hold_id for cart in CARTS]
    with concurrent.futures.ThreadPoolExecutor(2 * len(CARTS)) as pool, frozen(SLOW):
        calls = [pool.submit(NODE.CreateHold, lines=cart) for cart in CARTS]
        calls += [pool.submit(NODE.FulfilHold, hold_id=order) for order in orders]
        time.sleep(SILENCE_S)
    assert all(call.result().hold.hold_id for call in calls)
    levels = NODE.BatchGetStockLevels(sku_ids=SKUS).levels
    assert {(level.on_hand, level.committed) for level in levels} == {(100 - len(CARTS), 0)}, levels


NODE.UpsertLocation(location={"location_id": "a"})
for sku in SKUS:
    NODE.UpsertSku(sku={"sku_id": sku})
    NODE.SetStock(sku_id=sku, location_id="a", on_hand=100)
run(holds_and_shipments_wait_for_a_silent_shard)
