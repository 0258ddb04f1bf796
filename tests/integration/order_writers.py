# SPDX-License-Identifier: Apache-2.0
"""The cases of order_writers.sh."""

import concurrent.futures
import itertools
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import time

from nodes import given, refusal, run, until

SHOP, PEER, COPY = given()
FOLDER = pathlib.Path(os.environ["FOLDER"])
NOW = int(time.time())
NAMES = (f"N{number}" for number in itertools.count())
DAMAGED = "RETURN_CONDITION_DAMAGED"


def souk(*arguments, address=sys.argv[1], status=0):
    done = subprocess.run([os.environ["SOUK"], *map(str, arguments)], env={**os.environ, "SOUK_ADDRESS": address},
                          capture_output=True, text=True, check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout if "json" in arguments else done.stdout + done.stderr


def load(kind, text, *options, status=0):
    path = FOLDER / f"{next(NAMES)}.csv"
    path.write_text(text)
    return souk("import", kind, path, *options, status=status)


def at(hour):
    """Hour 100 is now."""
    return {"seconds": NOW - 3600 * (100 - hour)}


def eur(cents):
    return {"currency": "EUR", "units": cents // 100, "nanos": cents % 100 * 10**7}


def cents(money):
    return money.units * 100 + money.nanos // 10**7


def receive(sku, location, units, hour=1, **fields):
    SHOP.AdjustStock(adjustment={"sku_id": sku, "location_id": location, "quantity": units, "occurred_time": at(hour),
                                 "reason": "STOCK_REASON_RECEIPT" if units > 0 else "STOCK_REASON_SALE", **fields})


def new_sku(a=10, b=0, **fields):
    sku = next(NAMES)
    SHOP.UpsertSku(sku={"sku_id": sku, "name": sku, "price": eur(1000), **fields})
    for location, units in ("a", a), ("b", b):
        if units:
            receive(sku, location, units)
    return sku


def stock(sku, field="on_hand", node=PEER):
    return tuple(getattr(node.GetStockLevel(sku_id=sku, location_id=location).level, field) for location in "ab")


def record(number, version, *lines, hour=50, node=PEER, options=None, **order):
    return node.RecordOrder(order={"source": "web", "order_number": number, "version": version, "update_time": at(hour),
                                   "lines": lines, **order}, **options or {})


def line(sku, quantity, total=None, **fields):
    return {"sku_id": sku, "quantity": quantity, "total": eur(1000 * quantity if total is None else total), **fields}


def fact(name, sku, location, hour=60, quantity=1, **fields):
    return {"id": name, "sku_id": sku, "quantity": quantity, "location_id": location, "time": at(hour), **fields}


def money(number):
    totals = SHOP.GetOrder(source="web", order_number=number).order.totals
    return cents(totals.total), cents(totals.refund)


def spend(customer):
    return sum(cents(each.total) for each in SHOP.GetInsights(customer_id=customer).insights.spend)


def only_a_later_version_undoes_a_shipment():
    sku = new_sku()
    hold = record(sku, 1, line(sku, 2)).order.hold_id
    SHOP.FulfilHold(hold_id=hold, occurred_time=at(60))
    for version, hour, fields, on_hand in (2, 55, {}, 8), (3, 70, {"reporter": "web"}, 8), (4, 70, {}, 10):
        record(sku, version, line(sku, 2), hour=hour, **fields)
        assert (stock(sku)[0], stock(sku, "committed")[0]) == (on_hand, on_hand - 8), version
    SHOP.FulfilHold(hold_id=hold)
    record(sku, 5, line(sku, 2))
    assert stock(sku) == (8, 0)
    record(sku, 5, line(sku, 2), options={"overwrite": True})
    assert stock(sku) == (10, 0)


def a_refund_leaves_a_damaged_return_where_it_is():
    for shop_first in False, True:
        sku = new_sku()
        hold = record(sku, 1, line(sku, 2, shipped=2)).order.hold_id
        if shop_first:
            record(sku, 2, line(sku, 2, shipped=2, returned=1), hour=90)
        for _ in range(1 + shop_first):
            SHOP.ReturnHold(hold_id=hold, return_id="R1" if shop_first else "", occurred_time=at(60),
                            lines=[{"sku_id": sku, "quantity": 1, "damaged": True, "to_location_id": "b"}])
        record(sku, 3, line(sku, 2, shipped=2, returned=1, refund=eur(900)), hour=95)
        assert (stock(sku), stock(sku, "damaged"), money(sku)) == ((8, 1), (0, 1), (2000, 900)), shop_first


def three_reporters_agree_in_any_order():
    for turns in itertools.permutations(range(4)):
        sku = new_sku(b=10)
        shop = {"reporter": "web", "buyer": {"customer_id": sku}}
        calls = [(1, [line(sku, 3, location_id="a")], shop),
                 (2, [line(sku, 3, location_id="a", shipped=2, returned=1), {"reference": "postage", "total": eur(495)}], shop),
                 (1, [], {"reporter": "wms", "shipments": [fact("P1", sku, "b", quantity=2)]}),
                 (1, [], {"reporter": "till", "returns": [fact("R1", sku, "a", 70, condition=DAMAGED, refund=eur(950))]})]
        for version, lines, fields in (calls[turn] for turn in turns * 2):
            assert not record(sku, version, *lines, **fields).differences
        seen = stock(sku), stock(sku, "committed"), stock(sku, "damaged"), money(sku), spend(sku)
        assert seen == ((11, 8), (1, 0), (1, 0), (3495, 950), 2545), (turns, seen)
    record(sku, 2, reporter="till")
    assert (stock(sku), stock(sku, "damaged"), spend(sku)) == ((10, 9), (0, 0), 2495)


def calls_to_souk_mix_with_reports():
    sku = new_sku(b=10)
    hold = record(sku, 1, line(sku, 5, location_id="a", shipped=1), reporter="web").order.hold_id
    one = [{"sku_id": sku, "quantity": 1}]
    SHOP.FulfilHold(hold_id=hold, lines=one, shipment_id="P1")
    assert stock(sku) == (9, 10)
    SHOP.FulfilHold(hold_id=hold, lines=one, shipment_id="P2")
    SHOP.CancelHold(hold_id=hold, lines=one)
    order = record(sku, 1, reporter="wms", shipments=[fact("P2", sku, "a"), fact("P3", sku, "b")]).order
    assert sorted(each.id for each in order.shipments) == ["P1", "P2", "P3"]
    assert (stock(sku), stock(sku, "committed"), money(sku)) == ((8, 9), (1, 0), (5000, 1000))
    SHOP.UndoShipment(hold_id=hold, lines=[{**one[0], "location_id": "b"}])
    record(sku, 1, reporter="till")
    assert (stock(sku), stock(sku, "committed")) == ((8, 10), (1, 1))
    assert refusal(record, number=sku, version=2, shipments=[fact("P4", sku, "a")]) is not None


def a_seller_names_the_channel_after_the_warehouse():
    sku = new_sku()
    record(sku, 1, reporter="warehouse", shipments=[fact("parcel", sku, "a")])
    assert record(sku, 1, line(sku, 2), reporter="web", channel="app").order.channel == "app"
    assert (stock(sku), stock(sku, "committed")) == ((9, 0), (1, 0))


def a_credit_note_needs_no_sale():
    sku = new_sku()
    buyer = {"customer_id": sku}
    record(sku, 1, line(sku, 3, shipped=3), buyer=buyer)
    for version, location, expected in (1, "b", (7, 1)), (2, "a", (8, 0)):
        record("C" + sku, version, returns=[fact("1", sku, location, refund=eur(1000))], buyer=buyer)
        assert (stock(sku), spend(sku)) == (expected, 2000)
    record("C" + sku, 3, returns=[fact("2", sku, "", refund=eur(1000))], buyer={"customer_id": sku + "-other"})
    until(lambda: (stock(sku), spend(sku), spend(sku + "-other")) == ((8, 0), 3000, -1000))


def the_right_lot_and_serial_come_back():
    sku = new_sku(0, lot_tracking="LOT_TRACKING_LOTS")
    for lot, hour in ("SOON", 500), ("DairyBatch-7", 900):
        receive(sku, "a", 1, lot=lot, expire_time=at(hour))
    for returned in 0, 1:
        record(sku, 1 + returned, line(sku, 1, shipped=1, lot="SOON"), line(sku, 1, shipped=1, returned=returned, lot="DairyBatch-7"),
               buyer={"customer_id": "dora"})
    assert [lot.lot for lot in SHOP.ListLots(sku_id=sku).lots if lot.on_hand] == ["DairyBatch-7"]
    assert "dora" in souk("hold", "buyers", "--lot", "DAIRYBATCH-7")
    sku = new_sku()
    hold = record(sku, 1, line(sku, 1, 70000, shipped=1, serials=["X"]), line(sku, 1, 90000, shipped=1, serials=["Y"])).order.hold_id
    assert cents(SHOP.ReturnHold(hold_id=hold, lines=[{"sku_id": sku, "quantity": 1, "serials": ["Y"]}]).refund) == 90000


def lots_and_serials_agree_in_any_order():
    for tracking, shipped, returned in (("LOTS", {"lot": "LATE"}, {}), ("LOTS", {"lot": "LATE"}, {"lot": "late"}),
                                        ("SERIALS", {"serials": ["LATE"]}, {"serials": ["LATE"]})):
        for counted, turns in itertools.product(({}, {"shipped": 1, "returned": 1}), itertools.permutations(range(3))):
            sku = new_sku(0, lot_tracking=f"LOT_TRACKING_{tracking}")
            for name, hour in ("EARLY", 500), ("LATE", 900):
                receive(sku, "a", 1, lot=name, expire_time=at(hour), serials=[name] * (tracking == "SERIALS"))
            reports = ({"reporter": "web", "lines": [line(sku, 1, location_id="a", **counted)]},
                       {"reporter": "wms", "shipments": [fact("P", sku, "a", **shipped)]},
                       {"reporter": "till", "returns": [fact("R", sku, "b", 70, **returned)]})
            for turn in turns:
                record(sku, 1, hour=80, **reports[turn])
            lots = sorted((lot.location_id, lot.lot, lot.on_hand) for lot in SHOP.ListLots(sku_id=sku).lots if lot.on_hand)
            assert lots == [("a", "EARLY", 1), ("b", "LATE", 1)], (returned, counted, turns, lots)
    sku = new_sku(0, lot_tracking="LOT_TRACKING_LOTS")
    receive(sku, "a", 2, lot="LATE")
    for version, lot in enumerate(("LAET", "LATE"), 1):
        record(sku, version, reporter="wms", shipments=[fact("P", sku, "a", lot=lot)])
    assert [(lot.lot, lot.on_hand) for lot in SHOP.ListLots(sku_id=sku).lots if lot.on_hand] == [("LATE", 1)]


def a_payment_update_keeps_an_exchange():
    sku, other = new_sku(), new_sku()
    hold = record(sku, 1, line(sku, 2, shipped=2), reporter="web").order.hold_id
    SHOP.ReturnHold(hold_id=hold, lines=[{"sku_id": sku, "quantity": 1}], even_exchange=True, exchange=[{"sku_id": other, "quantity": 1}])
    for version in 2, 3:
        record(sku, version, line(sku, 2, shipped=2), reporter="web")
        assert (stock(sku), stock(other, "committed"), money(sku)) == ((9, 0), (1, 0), (2000, 0))


def refunds_add_up_and_surplus_units_are_free():
    sku = new_sku()
    record(sku, 1, line(sku, 2, shipped=2), reporter="web", refund=eur(300))
    record(sku, 1, reporter="till", returns=[fact("R", sku, "b", refund=eur(1000))])
    assert money(sku) == (2000, 1300)
    sku, other = new_sku(), new_sku()
    record(sku, 1, line(sku, 2), reporter="web", buyer={"customer_id": sku})
    record(sku, 1, reporter="wms", shipments=[fact("P", sku, "a", quantity=3)], returns=[fact("R", sku, "a", 70)])
    assert money(sku) == (2000, 1000)
    record(sku, 2, line(other, 2), reporter="web", buyer={"customer_id": sku})
    assert (money(sku), spend(sku)) == ((2000, 0), 2000)


def returns_keep_their_times_in_reverse():
    for versions in (2, 3), (3, 2):
        sku = new_sku()
        record(sku, 1, line(sku, 2, shipped=2))
        SHOP.SetStock(sku_id=sku, location_id="a", on_hand=8, occurred_time=at(65))
        for version in versions:
            record(sku, version, line(sku, 2, shipped=2, returned=version - 1, return_time=at(40 + 10 * version)))
        assert stock(sku) == (9, 0), versions
    sku = new_sku()
    for version, returned in enumerate(((0, 0), (0, 1), (1, 1)), 1):
        parcels = [line(sku, 1, 1000 + n, reference="1", shipped=1, returned=returned[n]) for n in (0, 1)]
        record(sku, version, *parcels)
        assert not record(sku, version, *parcels, options={"compare_only": True, "compare_stock": True}).differences
    other = record(sku, 3, parcels[0])
    assert other.outcome == 3 and [each.field for each in other.differences] == ["quantity"] and record(sku, 3, *parcels).duplicate


def a_till_takes_the_unit_of_a_web_order():
    for number, gtin in enumerate(("4006381333931", "036000291452", "96385074")):
        sku = new_sku(2, gtins=[gtin])
        holds = [record(f"{sku}-{n}", 1, line(sku, 1)).order.hold_id for n in range(2)]
        if number:
            assert record(sku, 1, line(gtin, 1, shipped=1, location_id="a")).order.lines[0].sku_id == sku
        else:
            receive(sku, "a", -1, 60)
        for expected in [0, 1], [0, 0]:
            until(lambda holds=holds, expected=expected: [SHOP.GetHold(hold_id=hold).hold.lines[0].backordered for hold in holds] == expected)
            receive(sku, "a", 1, 70)


def sales_before_the_first_receipt_leave_no_deficit():
    for turns in itertools.permutations(((-60, 10), (50, 20), (-70, 30), (5, 40))):
        sku = new_sku(0)
        for units, hour in turns:
            if units == -60:
                record(sku, 1, line(sku, 60, shipped=60, location_id="a"), hour=hour)
            else:
                receive(sku, "a", units, hour)
        assert (stock(sku), stock(sku, "deficit")) == ((0, 0), (15, 0)), turns
    assert f"{sku} at a has a deficit of 15" in souk("stock", "audit")
    sku = new_sku(0)
    for units, hour in ((-2, 10), (1, 20), (-1, 30), (1, 40)):
        receive(sku, "a", units, hour)
    assert stock(sku) == (1, 0)
    sku = new_sku(3, 3)
    record(sku, 1, line(sku, 5, shipped=5))
    assert (sum(stock(sku, "available")), stock(sku, "deficit")) == (1, (0, 0))


def an_undated_first_receipt_allows_for_clock_skew():
    def sell(number, version, units, age_s):
        record(sku + number, version, line(sku, 3, shipped=units, location_id="a", ship_time={"seconds": int(time.time()) - age_s}))

    sku = new_sku(0)
    sell("before", 1, 3, 30)
    receive(sku, "a", 5, occurred_time=None)
    sell("skewed", 1, 1, 10)
    sell("past", 1, 2, 600)
    assert stock(sku) == (4, 0)
    sell("before", 2, 0, 30)
    assert stock(sku) == (4, 0)


def a_correction_before_the_first_receipt_keeps_serials():
    sku = new_sku(0, lot_tracking="LOT_TRACKING_SERIALS")
    receive(sku, "a", 3, 90, serials=["p1", "p2", "p3"])
    for version, (sent, left) in enumerate((("p9", ["p1", "p2", "p3"]), ("p2", ["p1", "p3"]), ("p3", ["p1", "p2"])), 1):
        record(sku, version, line(sku, 1, shipped=1, serials=[sent]))
        found = str(SHOP.ListLots(sku_id=sku, serials=True).lots)
        assert (sorted(re.findall(r'"(p\d)"', found)), stock(sku)) == (left, (3, 0)), found


def counters_of_two_warehouses_add_up():
    for ordered, turns in itertools.product((1, 2), itertools.permutations(range(3))):
        sku = new_sku(b=10)
        reports = [("web", line(sku, ordered, location_id="a"))]
        reports += [(name, {"sku_id": sku, "quantity": 1, "shipped": 1, "location_id": name}) for name in "ab"]
        for reporter, stated in (reports[turn] for turn in turns):
            record(sku, 1, stated, reporter=reporter)
        assert sorted(stock(sku)) == [9, 11 - ordered], (ordered, turns, stock(sku))


def a_kit_refunds_what_it_cost():
    one, other = new_sku(100), new_sku(100)
    souk("sku", "put", "KIT", "--kit", f"{one}:2,{other}", "--price", "10 EUR")
    for kits, total, refund in (2, 2000, 1000), (3, 3000, 1000), (3, 1000, 334):
        number = next(NAMES)
        record(number, 1, line("KIT", kits, total, shipped=kits, returned=1), reporter="web")
        assert money(number) == (total, refund)
    single, lines = [{"sku_id": "KIT", "quantity": 1}], [{"sku_id": "KIT", "quantity": 2}]
    hold = SHOP.CreateHold(lines=lines, quote_token=SHOP.QuotePrices(lines=lines, totals=True, for_hold=True).quote_token).hold.hold_id
    SHOP.CommitHold(hold_id=hold)
    assert [cents(SHOP.CancelHold(hold_id=hold, lines=single).refund) for _ in range(2)] == [1000, 1000]


def two_undos_at_once_apply_once():
    skus = [new_sku() for _ in range(40)]
    load("stock", "sku_id,location_id,on_hand\n" + "".join(f"{sku},a,4\n" for sku in skus), "--undo", FOLDER / "twice.undo")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda _: souk("import", "undo", FOLDER / "twice.undo"), range(2)))
    assert {stock(sku) for sku in skus} == {(10, 0)}
    request = {"adjustment": {"sku_id": skus[0], "location_id": "a", "quantity": 1},
               "etag": SHOP.GetStockLevel(sku_id=skus[0], location_id="a").level.etag}
    PEER.AdjustStock(**request)
    assert refusal(PEER.AdjustStock, **request) is not None and stock(skus[0]) == (11, 0)


def an_undo_keeps_sales_and_restores_states():
    sku = new_sku(100)
    load("stock", f"sku_id,location_id,on_hand\n{sku},a,0\n", "--undo", FOLDER / "on_hand.undo")
    souk("import", "undo", FOLDER / "on_hand.undo")
    assert stock(sku) == (100, 0)
    sku = new_sku(100)
    load("stock", f"sku_id,location_id,on_hand,safety_stock\n{sku},a,0,2\n", "--undo", FOLDER / "stock.undo")
    later = {"seconds": int(time.time()) + 1}
    record(sku, 1, line(sku, 5, shipped=5, ship_time=later))
    until(lambda: time.time() > later["seconds"] + 0.1)
    for _ in range(2):
        souk("import", "undo", FOLDER / "stock.undo")
    record(sku + "-late", 1, line(sku, 1, shipped=1, ship_time=later))
    assert (stock(sku), stock(sku, "safety_stock")) == ((94, 0), (0, 0))
    assert "1 drastic" in load("catalog", f"sku_id,state\n{sku},retired\n", "--dry-run")
    load("catalog", f"sku_id,state\n{sku},retired\n", "--undo", FOLDER / "catalog.undo")
    souk("import", "undo", FOLDER / "catalog.undo")
    assert (SHOP.GetSku(sku_id=sku).sku.state, cents(SHOP.GetSku(sku_id=sku).sku.price)) == (2, 1000)


def a_cancelled_transfer_says_what_it_loses():
    sku = new_sku()
    for which in (), (sku, "b"):
        souk("stock", "move", sku, 3, "a", "b/incoming")
        souk("delivery", "put", "T1", sku, "b", 3, "--expected", "2100-01-01", "--already-incoming")
        assert "3 units were in transfer" in souk("delivery", "cancel", "T1", *which)


def an_order_has_money_of_its_own():
    one, other = new_sku(), new_sku()
    lines = line(one, 1, shipped=1), line(other, 2, shipped=2), {"reference": "postage", "total": eur(500)}
    order = record(one, 1, *lines, discount=eur(100), buyer={"customer_id": one}).order
    assert [(each.sku_id, cents(each.sale.total)) for each in order.lines] == [(one, 967), (other, 1933), ("", 500)]
    record(one, 2, *lines, discount=eur(100), refund=eur(1200), reporter="web", hour=70)
    record(one, 1, reporter="till", returns=[fact("R1", one, "b", refund=eur(967))])
    assert (money(one), spend(one)) == ((3400, 1200), 2200)
    assert "(money)" not in souk("customer", "insights", one, "-o", "json")


def prices_survive_merges_links_and_codes():
    def cart(sku, **request):
        lines = [{"sku_id": sku, "quantity": 1}]
        return SHOP.CreateHold(lines=lines, quote_token=SHOP.QuotePrices(lines=lines, totals=True, for_hold=True, **request).quote_token).hold.hold_id

    plain, sale, first, coded = new_sku(), new_sku(brand="sale"), new_sku(brand="first"), new_sku(brand="coded", price=eur(20000))
    (FOLDER / "shop.yaml").write_text(json.dumps({"apiVersion": "souk.dev/v1", "kind": "Merchandising", "spec": {"promotions": [
        {"name": "sale", "percent": 20, "items": "brand = sale"}, {"name": "coded", "percent": 30, "items": "brand = coded", "codes": ["TAKE30"]},
        {"name": "first", "percent": 50, "items": "brand = first", "when": "customer.purchase_days = 0"}]}}))
    souk("apply", "-f", FOLDER / "shop.yaml")
    hold, other = cart(plain), cart(plain)
    SHOP.MergeHolds(hold_id=other, from_hold_id=cart(sale))
    assert cents(SHOP.MergeHolds(hold_id=hold, from_hold_id=other).hold.totals.total) == 2800
    assert cents(SHOP.CommitHold(hold_id=hold, buyer={"customer_id": "mia"}).hold.totals.total) == spend("mia") == 2800
    assert cents(SHOP.CancelHold(hold_id=hold, lines=[{"sku_id": sale, "quantity": 1}]).refund) == 800
    hold = SHOP.CreateHold(lines=[{"sku_id": sale, "quantity": 1}]).hold.hold_id
    SHOP.MergeHolds(hold_id=hold, from_hold_id=cart(sale))
    assert [cents(each.sale.total) for each in SHOP.CommitHold(hold_id=hold).hold.lines] == [0, 800]
    souk("customer", "link", "mia", "phone")
    souk("customer", "link", "newcomer", "tablet")
    assert [cents(SHOP.QuotePrices(lines=[{"sku_id": first, "quantity": 1}], visitor_id=visitor).prices[0].offered_price)
            for visitor in ("phone", "tablet", "stranger")] == [1000, 500, 500]
    until(lambda: SHOP.Recommend(placement="search", query=first, filter="brand = first").items)
    assert [cents(SHOP.Recommend(placement="search", query=first, filter="brand = first", visitor_id=visitor).items[0].offer.offered_price) == 500
            for visitor in ("phone", "tablet")] == [False, True]
    souk("sku", "put", coded, "--price", "100 EUR")
    for options in (), ("--totals",):
        price = json.loads(souk("price", "quote", coded, "--code", "TAKE30", "--lowest", *options, "-o", "json"))["prices"][0]
        assert "70.00" in str(price) and price["prior_price"] == "100.00", price


def an_import_asks_instead_of_guessing():
    sku = new_sku()
    refused = load("orders", f"order-id,sku,quantity-purchased,item-price,item-promotion-discount,currency\nA1,{sku},3,30.00,-5.00,EUR\n",
                   "--source", "web", status=1)
    souk(*shlex.split(refused.splitlines()[-1])[1:])
    assert money("A1") == (2500, 0)
    rows = f"Order,SKU,Qty,Total,Currency,Email\nA2,{sku},1,50.00,EUR,Ann@example.org\nA2,{sku},3,50.00,,\nA3,{sku},1,9,EUR,ann@example.org\n"
    warned = load("orders", rows, "--source", "web", "--shipped", "none", "--dry-run")
    assert "--map order_paid" in warned and "differ only in case" in warned
    load("orders", rows, "--source", "web", "--shipped", "none", "--map", "order_paid=Total")
    assert money("A2") == (5000, 0)
    other, day = new_sku(), time.strftime("%F", time.gmtime(NOW - 86400))
    for column, cell, amounts in (("Type", "Return", (0, 2000)), ("Voided", "yes", (2000, 2000)), ("Cancelled at", day, (2000, 2000)),
                                  ("Discount %,Shipping", "10,4.00", (2200, 0))):
        number = next(NAMES)
        refused = load("orders", f"Order,SKU,Qty,Price,Currency,order_date,{column}\n{number},{other},2,10.00,EUR,{day},{cell}\n",
                       "--source", "web", "--shipped", "none", status=1)
        souk(*shlex.split(refused.splitlines()[-1])[1:])
        assert money(number) == amounts, column
    load("stock", f"SKU,Stock,In stock?\n{sku},2,1\n", "--set", "location_id=a", "--net-of-orders")
    assert (stock(sku), stock(sku, "available")) == ((10, 0), (2, 0))


def shopify_orders_and_credit_notes_import():
    sku, day = new_sku(), time.strftime("%F %T +0000", time.gmtime(NOW))
    rows = ("Name,Email,Financial Status,Fulfilled at,Currency,Subtotal,Shipping,Taxes,Total,Discount Amount,Created at,Lineitem quantity,"
            "Lineitem name,Lineitem price,Lineitem sku,Lineitem fulfillment status,Cancelled at,Refunded Amount,Source,Lineitem discount\n"
            f"#1,Eve@example.org,partially_refunded,{day},EUR,27.00,4.00,2.00,33.00,3.00,{day},2,Mug,10.00,{sku},fulfilled,,5.00,pos,0.00\n"
            f"#1,Eve@example.org,,,,,,,,,{day},1,Engraving,10.00,,pending,,,,0.00\n"
            f"#2,eve@example.org,voided,,EUR,10.00,4.00,0,14.00,0,{day},1,Mug,10.00,{sku},pending,{day},0.00,web,0.00\n")
    credit = f"InvoiceNo,StockCode,Quantity,InvoiceDate,UnitPrice,Currency,CustomerID\nC1,{sku},-1,{day},8.50,EUR,eve@example.org\n"
    for text, options in itertools.product((rows, credit), ((), (), ("--compare", "--partial", "--compare-stock"))):
        load("orders", text, "--source", "web", *options)
    assert (money("#1"), money("#2"), spend("eve@example.org")) == ((3300, 500), (1400, 1400), 1950)
    assert (stock(sku), stock(sku, "committed")) == ((9, 0), (0, 0))
    assert "return" in load("orders", credit, "--source", "web", "--set", "location_id=b", "--compare", "--partial", "--compare-stock", status=1)


def a_copy_knows_who_has_reported_what():
    def orders(node):
        return {order.hold_id: (order.totals.total, order.totals.refund, sorted(map(str, [*order.shipments, *order.returns])))
                for order in node.SearchOrders(page_size=1000).orders}

    sku = new_sku(b=10)
    reports = {"reporter": "wms", "shipments": [fact("P1", sku, "a")], "returns": [fact("R1", sku, "b", 70, condition=DAMAGED)]}
    record(sku, 1, line(sku, 2))
    record(sku, 5, **reports)
    plain, mixed = new_sku(), new_sku()
    record(plain, 1, line(plain, 2, shipped=2))
    record(mixed, 1, line(mixed, 2), reporter="web")
    record(mixed, 1, line(plain, 1, 1200), reporter="till", refund=eur(500))
    record(mixed, 1, reporter="wms", shipments=[fact("P", mixed, "a")])
    for kind in "locations", "catalog", "stock", "orders":
        souk("export", kind, FOLDER / f"{kind}.csv")
        souk("import", kind, FOLDER / f"{kind}.csv", *["--stock-included"] * (kind == "orders"), address=sys.argv[5])
    original, copy = orders(SHOP), orders(COPY)
    assert not [(order, copy.get(hold)) for hold, order in original.items() if order != copy.get(hold)][:1]
    assert [record(sku, version, node=COPY, **reports).outcome for version in (4, 6)] == [3, 2]
    assert stock(sku, node=COPY) == stock(sku) == (9, 11)
    souk("import", "orders", FOLDER / "orders.csv", "--compare")
    for node in SHOP, COPY:
        assert cents(record(plain, 1, node=node, reporter="till", returns=[fact("R", plain, "b")]).order.totals.refund) == 1000
        assert [each.shipped for each in record(mixed, 2, node=node, reporter="wms").order.lines if each.sku_id == mixed] == [0]
        totals = record(mixed, 2, line(mixed, 2), node=node, reporter="web").order.totals
        assert (cents(totals.total), cents(totals.refund)) == (3200, 500)


if __name__ == "__main__":
    for name in "ab":
        souk("location", "put", name)
    for case in (only_a_later_version_undoes_a_shipment, a_refund_leaves_a_damaged_return_where_it_is, three_reporters_agree_in_any_order,
                 calls_to_souk_mix_with_reports, a_credit_note_needs_no_sale, the_right_lot_and_serial_come_back,
                 returns_keep_their_times_in_reverse, a_till_takes_the_unit_of_a_web_order, sales_before_the_first_receipt_leave_no_deficit,
                 an_undo_keeps_sales_and_restores_states, a_cancelled_transfer_says_what_it_loses, an_order_has_money_of_its_own,
                 prices_survive_merges_links_and_codes, an_import_asks_instead_of_guessing, shopify_orders_and_credit_notes_import,
                 lots_and_serials_agree_in_any_order, a_payment_update_keeps_an_exchange, refunds_add_up_and_surplus_units_are_free,
                 an_undated_first_receipt_allows_for_clock_skew, a_correction_before_the_first_receipt_keeps_serials,
                 counters_of_two_warehouses_add_up, a_kit_refunds_what_it_cost, two_undos_at_once_apply_once,
                 a_seller_names_the_channel_after_the_warehouse, a_copy_knows_who_has_reported_what):
        run(case)
