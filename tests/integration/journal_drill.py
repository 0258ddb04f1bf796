# SPDX-License-Identifier: Apache-2.0
"""The cases of journal_drill.sh. SOUK_STEP names one; what they share is stored in SOUK_FOLDER."""
import collections
import contextlib
import json
import os
import pathlib
import random
import signal
import subprocess
import threading
import time

import grpc
from nodes import METHODS, SKUS, given, lead_all, lines, refusal, run, until
from souk.v1 import location_pb2, location_pb2_grpc, order_pb2
from souk.v1.hold_pb2 import HOLD_STATE_EXPIRED, HOLD_STATE_HELD, HOLD_STATE_RELEASED
from souk.v1.price_pb2 import CODE_STATUS_USED_UP

METHODS.update({each.name: (order_pb2, each) for each in order_pb2.DESCRIPTOR.services_by_name["OrderService"].methods})
NODES = given()
NODE = NODES[0]
FOLDER = pathlib.Path(os.environ["SOUK_FOLDER"])
STATE = FOLDER / "acknowledged.json"
BACKUP = [os.environ["SOUK_BIN"] + "/souk", "backup"]
VAULT = FOLDER / "vault"
STOCK = 100_000
SHOPPERS = 3
QUIET = ["TEA", "CUP", "NEW", "MILK", "PHONE", "RARE"]  # the load leaves these alone


def souk(command, *flags):
    subprocess.run([*BACKUP, command, VAULT, *flags], check=True, stdout=subprocess.DEVNULL)


@contextlib.contextmanager
def running(command, *flags):
    with subprocess.Popen([*BACKUP, command, VAULT, *flags], stdout=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.kill()


def split(shard):
    subprocess.run([BACKUP[0], "shard", "split", str(shard)], check=True, stdout=subprocess.DEVNULL)


def sell(sku, stock=STOCK, **fields):
    NODE.UpsertSku(sku={"sku_id": sku, "name": sku, "price": {"currency": "EUR", "units": 20}, **fields})
    if stock:
        NODE.SetStock(sku_id=sku, location_id="a", on_hand=stock)


def cart(skus, customer, codes=(), **fields):
    wanted = [{"sku_id": sku, "quantity": 2} for sku in skus]
    quote = NODE.QuotePrices(lines=wanted, for_hold=True, totals=True, customer_id=customer, codes=codes)
    return NODE.CreateHold(lines=wanted, quote_token=quote.quote_token, owner="cart", **fields).hold.hold_id


def pay(hold_id, customer):
    return NODE.CommitHold(hold_id=hold_id, buyer={"customer_id": customer}).hold.hold_id


def order(skus, customer, **fields):
    return pay(cart(skus, customer, **fields), customer)


def receive(sku, quantity, location="a", **fields):
    NODE.AdjustStock(adjustment={"sku_id": sku, "location_id": location, "quantity": quantity, **fields})


def stream_three_updates():
    stream = NODE.StreamStockUpdates()
    stream.ask("opened", open={"source_id": "erp"})
    updates = [{"sku_id": sku, "location_id": "a", "delta": 7} for sku in QUIET[:3]]
    return stream.ask("ack", batch={"first_sequence": 1, "updates": updates})


def order_facts(hold_id):
    hold = NODE.GetHold(hold_id=hold_id).hold
    return [hold.state, hold.owner, hold.order_number, hold.version, str(hold.totals.total), str(hold.totals.refund),
            [str(price.offered_price) for price in hold.prices],
            [[line.sku_id, line.location_id, line.granted, line.shipped, line.cancelled, line.returned,
              line.line_id, line.backordered, str(line.sale.total), str(line.sale.refund)] for line in hold.lines]]


def spend(customer):
    return [str(each.total) for each in NODE.GetInsights(customer_id=customer).insights.spend]


def quiet_facts(orders):
    levels = NODE.BatchGetStockLevels(sku_ids=QUIET).levels
    return {
        **{name: order_facts(hold_id) for name, hold_id in orders.items()},
        "levels": sorted([each.sku_id, each.location_id, each.on_hand, each.damaged, each.committed] for each in levels),
        "lots": [str(lot) for lot in NODE.ListLots(sku_id="MILK").lots],
        "serials": [str(lot) for lot in NODE.ListLots(sku_id="PHONE", serials=True).lots],
        "uses": sorted([use.hold_id, use.state] for use in NODE.ListRedemptions(promotion="vip").redemptions),
        "spend": [spend("customer-ada"), spend("customer-eve")],
        "buyers": [each.customer_id for each in NODE.BatchGetBuyers(hold_ids=orders.values()).buyers],
        "consent": [str(NODE.GetCustomer(customer_id=f"customer-{name}").customer.consent) for name in ("shy", "new")],
    }


def is_used(code):
    [result] = NODE.QuotePrices(lines=[{"sku_id": "TEA", "quantity": 1}], totals=True, codes=[code]).codes
    return result.status == CODE_STATUS_USED_UP


def open_the_shop():
    NODE.UpsertLocation(location={"location_id": "a"})
    for sku in [*SKUS, "TEA", "CUP"]:
        sell(sku)
    sell("MILK", 0, lot_tracking="LOT_TRACKING_LOTS")
    receive("MILK", 5, lot="early", expire_time={"seconds": int(time.time()) + 86400})
    NODE.ApplyMerchandising(spec={"promotions": [{"name": "vip", "percent": "10", "code_prefix": "VIP"}]})
    for name in "gone", "shy":
        NODE.UpsertCustomer(customer={"customer_id": f"customer-{name}", "consent": {"marketing_granted": True}})
    NODE.SetPreference(customer_id="customer-shy", profile_id="child",
                       preference={"name": "p", "effect": "PREFERENCE_EFFECT_NEVER", "filter": "brand = x"})
    NODE.LinkIdentity(customer_id="customer-shy", visitor_id="laptop")
    key = NODE.CreateKey(key={"role": "analyst"})
    codes = [each.code for each in NODE.IssueCodes(promotion="vip", count=4).codes]
    orders = {"changed": order(["TEA", "CUP"], "customer-ada"), "adopted": cart(["CUP", "TEA"], "customer-ada"),
              "lapsed": cart(["TEA", "CUP"], "customer-ada", codes=codes[:1], ttl={"seconds": 15})}
    return {"key": [key.key.key_id, key.secret], "codes": codes, "orders": orders,
            "released": cart(["TEA"], "customer-ada"), "open": cart(["TEA"], "customer-ada")}


def pay_late(code, number, meanwhile):
    late = cart(["TEA"], "customer-late", codes=[code], ttl={"seconds": 1})
    until(lambda: NODE.GetHold(hold_id=late).hold.state == HOLD_STATE_EXPIRED and not is_used(code))
    meanwhile()
    NODE.RecordOrder(order={"source": "shop", "order_number": number, "version": 3, "hold_id": late,
                            "lines": [{"sku_id": "TEA", "quantity": 2}]})
    assert is_used(code) and late in [use.hold_id for use in NODE.ListRedemptions(promotion="vip").redemptions]
    return late


def rework(orders):
    """Each state goes into a segment of its own, so that the replay restates the order several times."""
    sell("GIFT", 0, tracking="SKU_TRACKING_UNTRACKED")
    hold_id = orders["reworked"] = order(["GIFT", "TEA", "CUP"], "customer-eve")
    added = [{"sku_id": "TEA", "quantity": 1}]
    quote = NODE.QuotePrices(lines=added, for_hold=True, totals=True, customer_id="customer-eve", order_id=hold_id)
    for change, fields in ((NODE.EditHold, {"lines": added, "quote_token": quote.quote_token}),
                           (NODE.FulfilHold, {}), (NODE.UndoShipment, {"lines": lines(["CUP"])}),
                           (NODE.ReturnHold, {"lines": added, "exchange": lines(["CUP"]), "even_exchange": True}),
                           (NODE.CancelHold, {"lines": lines(["CUP"])})):
        souk("journal", "--once")
        change(hold_id=hold_id, **fields)
    orders["partial"] = NODE.CommitHold(hold_id=cart(["TEA", "CUP"], "customer-eve"), lines=lines(["CUP"])).hold.hold_id


def change_one_of_everything(state):
    orders, codes = state["orders"], state["codes"]
    pay(orders["lapsed"], "customer-ada")
    pay(orders["adopted"], "customer-ada")
    NODE.ReleaseHold(hold_id=state["released"])
    NODE.FulfilHold(hold_id=orders["changed"])
    NODE.UpsertLocation(location={"location_id": "b"})
    sell("NEW", 9)
    sell("SET", 0, kit={"parts": [{"sku_id": "NEW", "quantity": 1}, {"sku_id": "CUP", "quantity": 2}]})
    sell("PHONE", 0, lot_tracking="LOT_TRACKING_SERIALS")
    sell("RARE", 1)
    NODE.SetStock(sku_id="RARE", location_id="a", backorder_limit=5)
    receive("PHONE", 3, serials=["p1", "p2", "p3"])
    receive("MILK", 6, lot="late", expire_time={"seconds": int(time.time()) + 9 * 86400})
    orders.update(code=order(["NEW", "TEA"], "customer-ada", codes=codes[1:2]), kit=order(["SET"], "customer-ada"),
                  lots=order(["MILK", "PHONE"], "customer-ada"), erased=order(["TEA"], "customer-gone"),
                  waiting=order(["RARE"], "customer-ada", allow_backorder=True),
                  cancelled=order(["CUP", "TEA"], "customer-ada"), moved=order(["NEW"], "customer-ada"))
    NODE.FulfilHold(hold_id=orders["code"])
    souk("journal", "--once")
    rework(orders)
    NODE.CancelHold(hold_id=orders["cancelled"])
    NODE.ReturnHold(hold_id=orders["changed"], lines=[{**lines(["CUP"])[0], "damaged": True, "to_location_id": "b"}])
    NODE.MoveStock(sku_id="NEW", from_location_id="a", to_location_id="b", quantity=2)
    NODE.MoveHold(hold_id=orders["moved"], to_location_id="b")
    NODE.FulfilHold(hold_id=orders["lots"], lines=[{"sku_id": "MILK", "quantity": 2, "lot": "late"},
                                                   {"sku_id": "PHONE", "quantity": 2, "serials": ["p1", "p3"]}])
    orders["late"] = pay_late(codes[2], "1001", lambda: None)
    orders["second use"] = pay_late(codes[3], "1002", lambda: order(["CUP"], "customer-ada", codes=codes[3:]))
    assert stream_three_updates().applied == 3
    souk("journal", "--once")
    NODE.EraseCustomer(customer_id="customer-gone")
    NODE.DeleteSubProfile(customer_id="customer-shy", profile_id="child")
    NODE.UnlinkIdentity(customer_id="customer-shy", visitor_id="laptop")
    for name in "shy", "new":
        NODE.UpsertCustomer(customer={"customer_id": f"customer-{name}",
                                      "consent": {"evidence_withdrawn": True, "marketing_granted": False}})
    NODE.SetVisitorConsent(visitor_id="phone", personalization_withdrawn=True)
    NODE.RevokeKey(key_id=state["key"][0])
    state["quiet"] = quiet_facts(orders)


def shop(seed, stop, started, finished):
    rng = random.Random(seed)
    for number in range(5000):
        if stop.is_set():
            return
        with contextlib.suppress(grpc.RpcError):  # leaders change, and in the end the nodes die
            customer = f"customer-{seed}-{number}"
            hold_id = cart(rng.sample(SKUS, 3), customer)
            started.append(hold_id)
            pay(hold_id, customer)
            if number % 3:
                NODE.FulfilHold(hold_id=hold_id)
            finished.append([hold_id, customer, order_facts(hold_id), time.time()])


def shipped_time():
    return NODE.RecordJournal().journal.ship_time.ToMilliseconds() / 1000


def await_shipping():
    now = time.time()
    until(lambda: shipped_time() > now)


def every_node_dies_under_load():
    state = open_the_shop()
    souk("journal", "--once")
    change_one_of_everything(state)
    stop, started, finished = threading.Event(), [], []
    shoppers = [threading.Thread(target=shop, args=(seed, stop, started, finished), daemon=True)
                for seed in range(SHOPPERS)]
    for shopper in shoppers:
        shopper.start()
    split(5)  # of customers, whose last changes have not been shipped yet
    with running("journal", "--interval", "1s"):
        await_shipping()
        souk("run")
        split(2)
        await_shipping()
    with running("journal", "--interval", "1s"):
        lead_all(NODE, 3)
        await_shipping()
        os.kill(NODES[2].pid, signal.SIGKILL)
        count = len(finished)
        until(lambda: len(finished) > count + 20)
        await_shipping()
        safe = shipped_time()
        for node in NODES[:2]:
            os.kill(node.pid, signal.SIGKILL)
        assert time.time() - safe < 60
    stop.set()
    for shopper in shoppers:
        shopper.join()
    STATE.write_text(json.dumps({**state, "started": started, "safe": [each for each in finished if each[-1] < safe]}))


def it_serves_no_shopper_before_the_replay():
    assert refusal(NODE.CreateHold, lines=lines(["TEA"])) == "UNAVAILABLE"
    assert refusal(NODE.GetCustomer, customer_id="customer-gone") == "UNAVAILABLE"
    assert refusal(NODE.BeginBackup) == "UNAVAILABLE"


def the_node_dies_during_the_replay():
    before = NODE.RecordJournal().journal.replayed_step
    with running("replay"):
        assert any(NODE.RecordJournal().journal.replayed_step > before for _ in range(100_000))
        os.kill(NODE.pid, signal.SIGKILL)


def check_loaded_stock(state):
    shipped, committed = collections.Counter(), collections.Counter()
    for hold_id in state["started"]:
        hold = None if refusal(NODE.GetHold, hold_id=hold_id) else NODE.GetHold(hold_id=hold_id).hold
        for line in hold.lines if hold and hold.state != HOLD_STATE_HELD else ():
            shipped[line.sku_id] += line.shipped
            committed[line.sku_id] += line.granted - line.shipped
    for level in NODE.BatchGetStockLevels(sku_ids=SKUS).levels:
        deducted, page = collections.Counter(), None
        while page is None or page.next_page_token:
            page = NODE.ListMovements(sku_id=level.sku_id, page_size=1000, page_token=page and page.next_page_token)
            for movement in page.movements:
                deducted[movement.hold_id] += movement.before.on_hand - movement.after.on_hand
        assert deducted.pop("") == -STOCK and set(deducted.values()) <= {0, 2}, deducted
        assert level.committed == committed[level.sku_id], level
        assert level.on_hand == STOCK - shipped[level.sku_id], level


def everything_from_before_the_journals_time_is_back():
    state = json.loads(STATE.read_text())
    assert len(state["safe"]) > 20
    for hold_id, customer, facts, _ in state["safe"]:
        assert order_facts(hold_id) == facts, (order_facts(hold_id), facts)
        assert spend(customer) == [str(NODE.GetHold(hold_id=hold_id).hold.totals.total)], customer
    check_loaded_stock(state)
    assert stream_three_updates().duplicates == 3
    found = quiet_facts(state["orders"])
    assert found == state["quiet"], [(key, found[key], was) for key, was in state["quiet"].items() if found[key] != was]
    assert all(map(is_used, state["codes"]))
    assert NODE.GetOrder(source="shop", order_number="1001").order.hold_id == state["orders"]["late"]
    assert NODE.GetHold(hold_id=state["released"]).hold.state == HOLD_STATE_RELEASED
    assert NODE.GetHold(hold_id=state["open"]).hold.state == HOLD_STATE_HELD
    assert refusal(NODE.GetCustomer, customer_id="customer-gone") == "NOT_FOUND"
    assert not NODE.ListOrders(customer_id="customer-gone").orders
    persona = str(NODE.GetPersona(customer_id="customer-shy"))
    assert "child" not in persona and "laptop" not in persona, persona
    assert NODE.SetVisitorConsent(visitor_id="phone", evidence_withdrawn=True).personalization_withdrawn
    assert refusal(location_pb2_grpc.LocationServiceStub(NODE.channel).ListLocations,
                   request=location_pb2.ListLocationsRequest(),
                   metadata=[("authorization", "Bearer " + state["key"][1])]) == "UNAUTHENTICATED"


def the_restored_cluster_trades():
    orders = json.loads(STATE.read_text())["orders"]
    assert NODE.ReturnHold(hold_id=orders["code"], lines=lines(["NEW"])).refund.units == 18
    NODE.ReturnHold(hold_id=orders["lots"], lines=[{"sku_id": "PHONE", "quantity": 1, "serials": ["p3"]}])
    NODE.FulfilHold(hold_id=orders["kit"])
    orders["later"] = order(["TEA", "NEW"], "customer-ada")
    (FOLDER / "later.json").write_text(json.dumps([orders, quiet_facts(orders)]))


def the_first_timeline_has_nothing_of_the_second():
    state = json.loads(STATE.read_text())
    assert quiet_facts(state["orders"]) == state["quiet"]


def the_second_timeline_is_back():
    orders, facts = json.loads((FOLDER / "later.json").read_text())
    found = quiet_facts(orders)
    assert found == facts, [(key, found[key], was) for key, was in facts.items() if found[key] != was]


run({"disaster": every_node_dies_under_load, "closed": it_serves_no_shopper_before_the_replay,
     "interrupted": the_node_dies_during_the_replay, "restored": everything_from_before_the_journals_time_is_back,
     "trade": the_restored_cluster_trades, "unmixed": the_first_timeline_has_nothing_of_the_second,
     "traded": the_second_timeline_is_back}[os.environ["SOUK_STEP"]])
