# SPDX-License-Identifier: Apache-2.0
"""Cases of outage.sh. The second node has the customer shard and a SKU shard, and is killed or frozen."""
import json
import os
import signal
import subprocess
import sys

import grpc
from nodes import Node, once, refusal, until

node = Node(sys.argv[1], int(sys.argv[2]))
SKUS = [f"S{number}" for number in range(60)]
HOUR_S = 3600  # a call that waits for such a deadline makes the script time out
BEST_EFFORT = "HOLD_MODE_BEST_EFFORT"


def lines(*skus):
    return [{"sku_id": sku, "quantity": 1} for sku in skus]


def souk(*words):
    return json.loads(subprocess.check_output([os.environ["SOUK"], "--address", sys.argv[1], *words, "-o", "json"]))


def quorum_lost(call, **fields):
    try:
        call(timeout=HOUR_S, **fields)
    except grpc.RpcError as error:
        assert dict(error.trailing_metadata()).get("souk-reason") == "QUORUM_LOST", error
        return error.details()
    raise AssertionError(f"succeeded: {fields}")


def fill():
    node.UpsertLocation(location={"location_id": "main"})
    for sku in SKUS:
        node.UpsertSku(sku={"sku_id": sku, "price": {"currency": "EUR", "units": 10}})
        node.SetStock(sku_id=sku, location_id="main", on_hand=5)
    node.RecordEvents(events=[{"event_id": sku, "customer_id": "ann", "kind": "EVENT_KIND_PURCHASE", "sku_id": sku}
                              for sku in SKUS])


def outage_is_known():
    """Of every shard that the manifest puts on that node."""
    with open(os.environ["LOG"], encoding="utf-8") as log:
        said = log.read()
    return all(f'has no quorum" shard={shard}\n' in said for shard in os.environ["LOST"].split())


def reads():
    quorum_lost(node.BatchGetSkus, sku_ids=SKUS)
    quorum_lost(node.BatchGetStockLevels, sku_ids=SKUS)
    quorum_lost(node.CheckAvailability, lines=lines(*SKUS))
    found = node.BatchGetSkus(timeout=HOUR_S, sku_ids=SKUS, allow_partial=True)
    up, down = [sku.sku_id for sku in found.skus], list(found.unavailable_sku_ids)
    assert up and down and sorted(up + down) == sorted(SKUS) and not found.missing_sku_ids, found
    levels = node.BatchGetStockLevels(sku_ids=SKUS, allow_partial=True)
    assert {level.sku_id for level in levels.levels} == set(up) and set(levels.unavailable_sku_ids) == set(down)
    checked = node.CheckAvailability(lines=lines(down[0], up[0]), allow_partial=True)
    assert [each.status.reason for each in checked.results] == ["QUORUM_LOST", ""] and not checked.all_available
    print("ok - batch reads fail fast, or return the rest")
    return up, down


def holds(up, down):
    quorum_lost(node.CreateHold, lines=lines(up[0], down[0]))
    assert "lines[1]" in quorum_lost(node.CreateHold, lines=lines(down[0], up[0]), mode=BEST_EFFORT)
    request = {**once(), "lines": lines(up[0], down[0], up[-1]), "mode": BEST_EFFORT, "buyer": {"customer_id": "ann"}}
    held = node.CreateHold(**request)
    assert [line.granted for line in held.hold.lines] == [1, 0, 1] and held.unavailable_sku_ids == down[:1], held
    assert node.CreateHold(**request).hold.hold_id == held.hold.hold_id
    assert not node.CommitHold(hold_id=held.hold.hold_id).pending_shards
    assert [line.shipped for line in node.FulfilHold(hold_id=held.hold.hold_id).hold.lines] == [1, 0, 1]
    node.SetStock(sku_id=up[1], location_id="main", on_hand=0)
    quorum_lost(node.CreateHold, lines=lines(up[1], down[0]), mode=BEST_EFFORT)
    kept = node.CreateHold(lines=lines(up[2], down[0]), mode=BEST_EFFORT, owner="later").hold
    quorum_lost(node.CreateHold, lines=lines(up[2], down[0]), mode=BEST_EFFORT, owner="later", replaces=[kept.hold_id])
    node.CommitHold(hold_id=kept.hold_id)
    assert souk("hold", "create", down[0], up[4], "--best-effort")["unavailable_sku_ids"] == down[:1]
    print("ok - a best-effort hold takes the rest, and ships during the outage")


def quotes(up):
    version = node.ApplyMerchandising(spec={"promotions": [
        {"name": "sale", "percent": "10"},
        {"name": "thanks", "percent": "50", "when": "customer.purchase_days > 0", "items": f"sku_id = {up[0]}"},
        {"name": "once", "percent": "30", "limit_per_customer": 1, "items": f"sku_id = {up[2]}"}]}).version
    until(lambda: node.QuotePrices(lines=lines(up[0])).merchandising_version == version)
    plain = node.QuotePrices(timeout=HOUR_S, lines=lines(up[3]), customer_id="ann", for_hold=True)
    assert plain.prices[0].promotion == "sale" and plain.quote_token and not plain.public_fallback, plain
    for sku in up[0], up[2]:
        assert "allow_public_fallback" in quorum_lost(node.QuotePrices, lines=lines(sku), customer_id="ann")
        public = node.QuotePrices(lines=lines(sku), customer_id="ann", allow_public_fallback=True)
        assert public.prices[0].promotion == "sale" and public.public_fallback, public
    print("ok - a signed-in quote succeeds, or falls back to the public price")
    limited = [{"name": f"first-{number}", "percent": "20", "limit_total": 9} for number in range(60)]
    version = node.ApplyMerchandising(spec={"promotions": limited}).version
    request = {"lines": lines(up[3]), "for_hold": True, "allow_public_fallback": True}
    until(lambda: node.QuotePrices(**request).merchandising_version == version)
    assert "promotion 'first-" in quorum_lost(node.QuotePrices, lines=lines(up[3]))
    quote = node.QuotePrices(**request)
    assert quote.public_fallback and quote.prices[0].promotion, quote
    node.CreateHold(lines=lines(up[3]), quote_token=quote.quote_token)
    print("ok - a quote can do without the promotions that a lost shard counts")


def outage():
    fill()
    os.kill(int(sys.argv[4]), signal.Signals[os.environ["SIGNAL"]])
    until(outage_is_known)
    up, down = reads()
    holds(up, down)
    quotes(up)
    shown = node.Recommend(timeout=HOUR_S, customer_id="bob")
    assert shown.items and {item.sku_id for item in shown.items} <= set(up) and shown.coverage.fraction < 1, shown
    print("ok - recommendations show the SKUs of the other shards")
    for kind in "stock", "hold":
        with subprocess.Popen([os.environ["SOUK"], "--address", sys.argv[1], kind, "watch"], text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as watch:
            said = watch.stderr.readline()
            watch.kill()
        assert said.startswith("waiting: shard"), said
    print("ok - watches say that they wait")


def recovery():
    until(lambda: refusal(node.BatchGetSkus, sku_ids=SKUS) is None)
    order = node.ListHolds(owner="later").holds[0]
    bypassed = order.lines[1].sku_id

    def level():
        found = node.GetStockLevel(sku_id=bypassed, location_id="main").level
        return found.on_hand, found.held, found.committed

    until(lambda: level() == (5, 0, 0))
    souk("hold", "edit", order.hold_id, "add", f"{bypassed}:2")
    until(lambda: level() == (5, 0, 2))
    node.CancelHold(hold_id=order.hold_id)
    until(lambda: level() == (5, 0, 0))
    print("ok - a bypassed SKU can be added to the order later, and cancelled with it")


{"outage": outage, "recovery": recovery}[os.environ["PHASE"]]()
