# SPDX-License-Identifier: Apache-2.0
"""The cases of journal_changes.sh. With one node it trades; with two it replays onto the second and compares them."""
import base64
import csv
import ctypes
import datetime
import json
import time

from commands import FOLDER, NODES, souk, souk_text
from nodes import METHODS, run, until
from souk.v1 import order_pb2

METHODS.update({each.name: (order_pb2, each) for each in order_pb2.DESCRIPTOR.services_by_name["OrderService"].methods})
SHOP, COPY = NODES[0], NODES[-1]
VAULT = FOLDER / "vault"
MODES = {"plain": {"tracking": "SKU_TRACKING_TRACKED"}, "free": {"tracking": "SKU_TRACKING_UNTRACKED"},
         "lots": {"tracking": "SKU_TRACKING_TRACKED", "lot_tracking": "LOT_TRACKING_LOTS"},
         "kit": {"kit": {"parts": [{"sku_id": "TEA", "quantity": 1}]}}}
CHANGES = {f"{age}-{first}-{second}": (age, first, second)
           for age in ("old", "new", "recreated") for first in MODES for second in MODES if first != second}


def sell(sku, mode="plain"):
    SHOP.UpsertSku(sku={"sku_id": sku, "price": {"currency": "EUR", "units": 20},
                        "lot_tracking": "LOT_TRACKING_NONE", "kit": {}, **MODES[mode]})


def receive(sku, quantity, mode="plain"):
    if mode in ("plain", "lots"):
        SHOP.AdjustStock(adjustment={"sku_id": sku, "location_id": "a", "quantity": quantity,
                                     "lot": "L1" if mode == "lots" else ""})


def record(number, sku, quantity=1, shipped=0, version=1, **fields):
    line = {"sku_id": sku, "quantity": quantity, "shipped": shipped, "total": {"currency": "EUR", "units": 9 * quantity}}
    SHOP.RecordOrder(order={"source": "shop", "order_number": number, "version": version, "lines": [line],
                            "update_time": {"seconds": int(time.time()) + 1}, **fields})


def ship():
    """Returns the new files."""
    before, start_s = set(VAULT.glob("journal/*.journal")), time.time()
    shown = souk(SHOP, "backup", "journal", VAULT, "--once")
    assert datetime.datetime.fromisoformat(shown["complete_time"]).timestamp() >= start_s, shown
    return set(VAULT.glob("journal/*.journal")) - before


def buy_after_an_erasure():
    buyers = [{"customer_id": "bob"}, {"visitor_id": "bobs-phone"}, {"customer_id": "ann", "profile_id": "child-again"}]
    SHOP.LinkIdentity(customer_id="bob", visitor_id="bobs-phone")
    for number, buyer in enumerate(buyers):
        record(f"erased-{number}", "TEA", buyer=buyer)
        record(f"erased-waiting-{number}", "AWAITED", buyer=buyer)
    ship()
    SHOP.EraseCustomer(customer_id="bob")
    SHOP.DeleteSubProfile(customer_id="ann", profile_id="child-again")
    for number, buyer in enumerate(buyers):
        record(f"again-{number}", "TEA", 3, buyer=buyer)
    record("again-waiting", "AWAITED", 3, buyer=buyers[0])
    ship()


def adjust_as_of(node, sku, quantity, age_s):
    adjustment = {"sku_id": sku, "location_id": "a", "quantity": quantity, "occurred_time": {"seconds": int(time.time()) - age_s}}
    return node.AdjustStock(adjustment=adjustment).level.on_hand


def count_and_overdraw():
    for sku in "COUNTED", "OWED", "EARLY":
        sell(sku)
    SHOP.SetStock(sku_id="COUNTED", location_id="a", on_hand=10, occurred_time={"seconds": int(time.time()) - 3600})
    adjust_as_of(SHOP, "OWED", 1, 120)
    adjust_as_of(SHOP, "OWED", -4, 60)
    adjust_as_of(SHOP, "EARLY", -3, 60)


def drop_orders(path):
    """Leaves the file as if its orders had changed just after their feed was read."""
    checksum = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed
    checksum.restype, checksum.argtypes = ctypes.c_uint64, [ctypes.c_char_p, ctypes.c_size_t, ctypes.c_uint64]
    seed, kept = 0, b""
    for line in path.read_bytes().splitlines():
        record = json.loads(line[17:])
        if record.get("feed") != "JOURNAL_FEED_ORDERS":
            text = json.dumps({**record, "complete_ms": 1} if "complete_ms" in record else record).encode()
            seed = checksum(text, len(text), seed)
            kept += b"%016x %s\n" % (seed, text)
    path.write_bytes(kept)


def ship_and_return(node):
    for sku in "LAST-plain", "LAST-lots":
        hold_id = node.GetOrder(source="shop", order_number=sku).order.hold_id
        node.FulfilHold(hold_id=hold_id, lines=[{"sku_id": sku, "quantity": 3}])
        node.ReturnHold(hold_id=hold_id, lines=[{"sku_id": sku, "quantity": 1, "damaged": True}])


def ship_at_the_last_moment():
    for mode in "plain", "lots":
        sell(f"LAST-{mode}", mode)
        receive(f"LAST-{mode}", 9, mode)
        record(f"LAST-{mode}", f"LAST-{mode}", 5, shipped=1)
    ship()
    ship_and_return(SHOP)
    for path in ship():
        drop_orders(path)


def recall_and_count():
    for step in ("sku put JAM-lots --lot-tracking lots", "stock block JAM-lots absent", "stock set JAM-lots a 9",
                 "stock adjust JAM-lots a +5 --lot A --expires 2200-01-01", "stock block JAM-lots A", "stock block JAM-lots B",
                 "stock unblock JAM-lots A --release", "stock count start jam a",
                 "stock count submit jam JAM-lots=4:A JAM-lots=3:B JAM-lots=2", "stock count close jam",
                 "stock set JAM-lots a 4", "stock set JAM-lots a 9", "stock adjust JAM-lots a +1 --reason return"):
        souk_text(SHOP, *step.split())


def trade():
    SHOP.UpsertLocation(location={"location_id": "a"})
    for sku, units in ("TEA", 1000), ("RARE", 4):
        sell(sku)
        receive(sku, units)
    sell("AWAITED", "free")
    for sku, (age, first, _) in CHANGES.items():
        if age != "new":
            sell(sku, first)
    ship()
    for sku, (age, first, second) in CHANGES.items():
        sell(sku, first)
        receive(sku, 1, first)
        record(sku + "-1", sku, shipped=1)
        if age == "recreated":
            SHOP.DeleteSku(sku_id=sku)
        sell(sku, second)
        receive(sku, 5, second)
        record(sku + "-2", sku)
    sell("AWAITED")
    record("awaited", "AWAITED")

    cart = SHOP.CreateHold(lines=[{"sku_id": "RARE", "quantity": 1}]).hold.hold_id
    for number in range(8):
        record(f"rare-{number}", "RARE", 2)
    record("rare-0", "RARE", 2, version=2)
    ship()
    record("held", "RARE", hold_id=cart)

    record("own", "TEA", buyer={"customer_id": "ann"})
    for profile in "kept", "early", "late":
        record(profile, "TEA", buyer={"customer_id": "ann", "profile_id": "child-" + profile})
    SHOP.DeleteSubProfile(customer_id="ann", profile_id="child-early")
    record("early", "TEA", 2, version=2, buyer={"customer_id": "ann", "profile_id": "child-early"})
    ship()
    SHOP.DeleteSubProfile(customer_id="ann", profile_id="child-late")
    ship()
    count_and_overdraw()
    recall_and_count()
    buy_after_an_erasure()
    ship_at_the_last_moment()


def check_equal(kind, columns, keep=lambda row: True):
    was, found = (sorted(tuple(row[column] for column in columns.split())
                         for row in csv.DictReader(souk_text(node, "export", kind, "-").splitlines()) if keep(row))
                  for node in NODES)
    assert was and was == found, (sorted(set(was) - set(found)), sorted(set(found) - set(was)))


def skus_keep_their_tracking_and_stock():
    assert souk(COPY, "backup", "replay", VAULT, "--accept-gaps")["gaps"] == []
    ship_and_return(COPY)
    check_equal("catalog", "sku_id stock_tracking lot_tracking")
    check_equal("kits", "sku_id parts")
    check_equal("stock", "sku_id on_hand damaged committed", lambda row: row["available"] != "0")
    check_equal("orders", "order_number sku_id location_id granted shipped total refund end_time")
    for sku in (sku for sku in [*CHANGES, "LAST-lots", "JAM-lots"] if sku.endswith("lots")):
        was, found = (node.ListLots(sku_id=sku).lots for node in NODES)
        assert found == was, (found, was)
    souk_text(COPY, "stock", "audit")


def purchases_stay_with_their_sub_profiles():
    check_equal("events", "kind customer_id profile_id sku_id quantity", lambda row: not row["sku_id"].startswith("souk-deleted:"))
    # An edited order is replayed as one purchase, so those of the deleted sub-profiles are compared by their sums.
    for node in NODES:
        events = [each.event for part in node.ExportCustomer(customer_id="ann") for each in part.events]
        assert sum(each.quantity for each in events if each.sku_id.startswith("souk-deleted:")) == 5, events
        assert node.GetInsights(customer_id="ann").insights.spend[0].total.units == 90
    check_equal("orders", "order_number customer_id")
    for path in VAULT.glob("journal/*.journal"):
        for line in path.read_text().splitlines():
            page = base64.b64decode(json.loads(line.split(" ", 1)[1]).get("page", ""))
            assert b"child-" not in page


def backordered(node):
    return sum(node.GetOrder(source="shop", order_number=f"rare-{number}").order.lines[0].backordered for number in range(8))


def orders_keep_their_units_and_their_turn():
    for units in 13, 9:
        until(lambda units=units: backordered(SHOP) == units >= backordered(COPY))
        check_equal("orders", "order_number backordered", lambda row: row["sku_id"] == "RARE")
        for node in NODES:
            node.AdjustStock(adjustment={"sku_id": "RARE", "location_id": "a", "quantity": 4})


def late_facts_meet_the_same_counts_and_deficits():
    for node in NODES:
        assert (adjust_as_of(node, "COUNTED", -2, 7200), adjust_as_of(node, "OWED", 5, 0)) == (10, 2)
        assert adjust_as_of(node, "EARLY", 5, 0) == 5


if COPY is SHOP:
    trade()
else:
    run(skus_keep_their_tracking_and_stock)
    run(purchases_stay_with_their_sub_profiles)
    run(orders_keep_their_units_and_their_turn)
    run(late_facts_meet_the_same_counts_and_deficits)
