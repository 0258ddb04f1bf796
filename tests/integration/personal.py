# SPDX-License-Identifier: Apache-2.0
"""The cases of personal.sh. Each has SKUs of its own, and erases its actors afterwards."""
import time
import uuid

from nodes import given, run, until

(NODE,) = given()
HOUR, DAY = 3600, 86400
NOW = int(time.time())
PLACEMENTS = ["for-you", "session", "also-bought", "bought-together", "similar", "buy-again",
              "trending", "recently-viewed", "new"]
skus, actors = set(), set()


def record(kind, rows):
    """Rows of actor, SKUs, and seconds ago."""
    events = []
    for actor, items, ago in rows:
        actors.add(actor)
        for sku in items.split():
            if sku not in skus:
                skus.add(sku)
                NODE.UpsertSku(sku={"sku_id": sku, "name": sku, "state": "SKU_STATE_ACTIVE"})
            events.append({"event_id": uuid.uuid4().hex, "customer_id": actor, "sku_id": sku,
                           "kind": f"EVENT_KIND_{kind}", "occurred_time": {"seconds": NOW - ago}})
    for first in range(0, len(events), 400):
        NODE.RecordEvents(events=events[first:first + 400])


def crowd(name, size, items, ago=DAY):
    record("PURCHASE", [(f"{name}{number}", items, ago) for number in range(size)])


def answer(placement, **fields):
    return NODE.Recommend(placement=placement, stock={"mode": "STOCK_MODE_NONE"}, **fields)


def shown(placement, **fields):
    return [item.sku_id for item in answer(placement, **fields).items]


def a_page_view_adds_to_the_history():
    crowd("camper", 8, "TENT STOVE")
    crowd("reader", 3, "NOVEL LAMP")
    crowd("cook", 20, "PAN")
    record("PURCHASE", [("ann", "TENT", 9 * DAY)])
    for context in {"session_items": ["NOVEL"]}, {"seeds": ["NOVEL"]}:
        assert shown("for-you", customer_id="ann", **context)[:2] == ["STOVE", "LAMP"]
    record("VIEW", [("ann", "NOVEL", 0)])
    assert shown("for-you", customer_id="ann")[:2] == ["STOVE", "LAMP"]
    long_session = [f"UNKNOWN{number}" for number in range(30)]
    assert shown("for-you", customer_id="ann", session_items=long_session)[0] == "STOVE"


def buy_again_orders_equal_purchases_by_popularity():
    order = [f"B{number}" for number in range(8)]
    for number in range(1, 8):
        crowd(f"buyer{number}-", 1, " ".join(order[:number]))
    record("PURCHASE", [("bob", " ".join(order), 5 * DAY)])
    until(lambda: shown("buy-again", customer_id="bob")[:8] == order)
    record("PURCHASE", [("bob", "B7", 3 * DAY)])
    assert shown("buy-again", customer_id="bob")[:2] == ["B7", "B0"]


def a_returned_item_stays_out_until_it_is_bought_again():
    crowd("runner", 5, "SHOE SOCK")
    record("PURCHASE", [("cy", "SHOE SOCK", 3 * DAY)])
    record("RETURN", [("cy", "SHOE", 2 * DAY)])
    record("VIEW", [("cy", "SHOE", DAY)])
    for placement in PLACEMENTS:
        assert "SHOE" not in shown(placement, customer_id="cy", count=200), placement
    record("PURCHASE", [("cy", "SHOE", 2 * HOUR)])
    assert "SHOE" in shown("buy-again", customer_id="cy")[:2]


def exclude_purchased_holds_in_every_placement_and_for_old_purchases():
    crowd("painter", 5, "BRUSH EASEL PAINT CANVAS")
    record("PURCHASE", [("dee", "BRUSH", 30 * DAY), ("dee", "EASEL", 2 * HOUR)])
    record("VIEW", [("dee", "PAINT", 2 * DAY + second) for second in range(1100)])
    assert {"BRUSH", "EASEL"} <= set(shown("trending", customer_id="dee", count=200))
    for placement in PLACEMENTS:
        for context in {}, {"seeds": ["PAINT"]}, {"session_items": ["PAINT"]}:
            items = shown(placement, customer_id="dee", exclude_purchased=True, count=200, **context)
            assert "CANVAS" in items and not {"BRUSH", "EASEL"} & set(items), (placement, context)
    assert shown("for-you", customer_id="dee", exclude_purchased=True, filter='name="EASEL"') == []


def one_restless_visitor_does_not_beat_twelve_buyers():
    record("VIEW", [("bot", "ANCHOR SPAM", hour * HOUR) for hour in range(1, 49)])
    crowd("fan", 12, "ANCHOR GOOD")
    until(lambda: shown("trending")[:2] == ["ANCHOR", "GOOD"])
    assert shown("session")[:2] == ["ANCHOR", "GOOD"]
    assert shown("session", session_items=["ANCHOR"], exclude_current=True)[:2] == ["GOOD", "SPAM"]


def for_you_follows_the_share_of_repeat_purchases_and_forgets_it_on_erasure():
    crowd("host", 10, "COFFEE GRINDER")
    record("PURCHASE", [("eve", "COFFEE", 3 * DAY)])

    def ranked():
        return [(item.sku_id, item.score) for item in answer("for-you", customer_id="eve").items[:2]]

    before = ranked()
    assert [sku for sku, _ in before] == ["GRINDER", "COFFEE"]
    for ago in 20 * DAY, 10 * DAY:
        crowd("regular", 10, "MILK", ago)
    until(lambda: ranked()[0][0] == "COFFEE")
    explained = NODE.ExplainAnswer(answer_id=answer("for-you", customer_id="eve").answer_id)
    assert [each.weight for each in explained.sources if each.source == "buy-again"] == [60]
    for number in range(10):
        NODE.EraseCustomer(customer_id=f"regular{number}")
    assert ranked() == before


for case in (a_page_view_adds_to_the_history, buy_again_orders_equal_purchases_by_popularity,
             a_returned_item_stays_out_until_it_is_bought_again,
             exclude_purchased_holds_in_every_placement_and_for_old_purchases,
             one_restless_visitor_does_not_beat_twelve_buyers,
             for_you_follows_the_share_of_repeat_purchases_and_forgets_it_on_erasure):
    while actors:
        NODE.EraseCustomer(customer_id=actors.pop())
    run(case)
