# SPDX-License-Identifier: Apache-2.0
"""The cases of trigger_rules.sh."""
import datetime
import time
import uuid

from nodes import given, lead_all, run
from souk.v1 import trigger_pb2

NODE, OTHER, _ = given()
SOON = {"nanos": 1000000}
DAY = 86400


def configure(spec=None, **triggers):
    kinds = {"abandoned_cart_duration": SOON, "scan_duration": {"nanos": 100000000}, "cap": {"count": 64}}
    NODE.ApplyMerchandising(spec=dict(spec or {}, triggers=kinds | triggers))


def stock(sku, units=9, **fields):
    NODE.UpsertSku(sku=dict(sku_id=sku, price={"currency": "EUR", "units": 100}, **fields))
    NODE.SetStock(sku_id=sku, location_id="a", on_hand=units)


def grant(customer, granted=True, **attributes):
    NODE.UpsertCustomer(customer={"customer_id": customer, "consent": {"marketing_granted": granted},
                                  "attributes": [{"name": name, "text": text} for name, text in attributes.items()]})


def record(kind, *skus, **fields):
    events = [dict(event_id=uuid.uuid4().hex, kind=f"EVENT_KIND_{kind}", sku_id=sku, **fields) for sku in skus]
    assert not NODE.RecordEvents(events=events).failures


def hold(sku, **fields):
    lines = [{"sku_id": sku, "location_id": "a", "quantity": 1}]
    return NODE.CreateHold(lines=lines, owner="till", **fields).hold.hold_id


def scanned():
    """All triggers after a new scan of both shards, which the carts of new customers prove."""
    waiting = {f"probe-{uuid.uuid4().hex}" for _ in range(16)}
    for probe in waiting:
        record("CART_ADD", "PROBE", customer_id=probe)
        grant(probe, club="gold")
    triggers = []
    stream = OTHER.WatchTriggers(include_holdout=True)
    while waiting:
        triggers += next(stream).triggers
        waiting -= {each.customer_id for each in triggers}
    stream.cancel()
    return triggers


def expect(**wanted):
    seen = {customer: [] for customer in wanted}
    for each in scanned():
        if each.customer_id in seen:
            kind = trigger_pb2.TriggerKind.Name(each.kind).removeprefix("TRIGGER_KIND_")
            seen[each.customer_id].append(" ".join([kind, *sorted(each.sku_ids)]))
    assert seen == wanted, seen


def switching_on_mails_nobody_about_old_history():
    NODE.UpsertLocation(location={"location_id": "a"})
    for sku in "PROBE", "TEA", "MUG":
        stock(sku)
    grant("early")
    for days in 400, 2:
        record("PURCHASE", "TEA", customer_id="early", occurred_time={"seconds": int(time.time()) - days * DAY})
    record("CART_ADD", "MUG", customer_id="early", occurred_time={"seconds": int(time.time()) - DAY})
    configure(lapsing_duration={"seconds": DAY}, welcome_duration=SOON, post_purchase_duration=SOON)
    grant("fresh")
    NODE.CommitHold(hold_id=hold("MUG", buyer={"customer_id": "fresh"}))
    expect(early=[], fresh=["WELCOME", "POST_PURCHASE MUG"])


def one_cart_per_person():
    configure()
    record("CART_ADD", "TEA", visitor_id="cookie")
    record("CART_ADD", "MUG", customer_id="parent", profile_id="child")
    record("DISMISS", "MUG", customer_id="parent", profile_id="other-child")
    record("CART_ADD", "TEA", "TEA", customer_id="units", quantity=1)
    record("CART_REMOVE", "TEA", customer_id="units", quantity=2)
    for customer in "guest", "parent", "units":
        grant(customer)
    NODE.LinkIdentity(customer_id="guest", visitor_id="cookie")
    expect(guest=["ABANDONED_CART TEA"], parent=["ABANDONED_CART MUG"], units=[])


def any_purchase_of_the_person_withdraws_a_cart():
    NODE.CommitHold(hold_id=hold("TEA", buyer={"visitor_id": "cookie"}))
    record("PURCHASE", "MUG", customer_id="parent", profile_id="child")
    expect(guest=[], parent=[])
    stored = [each for part in NODE.ExportCustomer(customer_id="guest") for each in part.triggers]
    assert [(each.withdrawn, each.sku_ids) for each in stored] == [(True, ["TEA"])], stored


def dismissals_preferences_and_rules_apply():
    NODE.UpsertProduct(product={"product_id": "shirt"})
    stock("RED", product_id="shirt")
    stock("BLUE", product_id="shirt")
    stock("BELT", attributes=[{"name": "material", "text": "leather"}, {"name": "story", "text": "x" * 3000}])
    stock("WINE", brand="Cellar")
    configure({"rules": [{"name": "minors", "items": "brand = Cellar", "exclude": True,
                          "when": "NOT customer.years_since.born >= 18"}]})
    for customer in "picky", "adult":
        record("CART_ADD", "TEA", "BLUE", "BELT", "WINE", customer_id=customer)
    record("DISMISS", "RED", customer_id="picky")
    NODE.SetPreference(customer_id="picky", preference={
        "name": "vegan", "effect": "PREFERENCE_EFFECT_NEVER", "filter": "attributes.material = leather"})
    grant("picky", born=f"{datetime.date.today().year - 10}-01-01")
    grant("adult", born="1980-01-01")
    expect(picky=["ABANDONED_CART TEA"], adult=["ABANDONED_CART BELT BLUE TEA WINE"])


def a_released_hold_is_no_restock():
    configure(back_in_stock=True)
    stock("LAST", 1)
    grant("wisher")
    record("WISHLIST", "LAST", customer_id="wisher")
    held = hold("LAST")
    expect(wisher=[])
    NODE.ReleaseHold(hold_id=held)
    expect(wisher=[])
    NODE.CommitHold(hold_id=hold("LAST"))
    expect(wisher=[])
    lead_all(NODE, 3)
    stock("LAST", 5)
    expect(wisher=["BACK_IN_STOCK LAST"])


def a_public_promotion_is_a_price_drop():
    sale = {"promotions": [{"name": "sale", "percent": "20"}]}
    configure(price_drop_percent=10)
    expect(wisher=["BACK_IN_STOCK LAST"])
    configure(sale, price_drop_percent=10)
    expect(wisher=["BACK_IN_STOCK LAST"])
    configure(sale, price_drop_percent=10, price_drop_offers=True)
    prices = [(each.previous_price.units, each.price.units) for each in scanned() if each.customer_id == "wisher"]
    assert prices == [(0, 100), (100, 80)], prices


def triggers_wait_for_a_segment_and_for_local_quiet_hours():
    spec = {"time_zone": "Etc/GMT-9", "segments": [{"name": "gold", "when": "customer.attributes.club = gold"}]}
    configure(spec, segments=["gold"])
    record("CART_ADD", "TEA", customer_id="joiner")
    grant("joiner")
    expect(joiner=[])
    hour = time.gmtime().tm_hour + 9
    configure(spec, quiet_hours={"from": f"{(hour - 1) % 24:02}:00", "until": f"{(hour + 2) % 24:02}:00"})
    grant("joiner", club="gold")
    time.sleep(1)  # no probe can fire either
    assert not [each for part in NODE.ExportCustomer(customer_id="joiner") for each in part.triggers]
    configure(spec, segments=["gold"])
    expect(joiner=["ABANDONED_CART TEA"])


def days_are_local():
    midnight = int(time.time()) // DAY * DAY - 5 * DAY
    grant("tokyo", birthday=time.strftime("%m-%d", time.gmtime(time.time() + 9 * 3600 + 3 * DAY)))
    for seconds in midnight - 60, midnight + 60:
        record("PURCHASE", "TEA", customer_id="tokyo", occurred_time={"seconds": seconds})
    record("VIEW", "MUG", customer_id="tokyo")
    assert OTHER.GetInsights(customer_id="tokyo").insights.purchase_days == 1
    when = "customer.purchase_days = 1 AND customer.viewed = MUG AND customer.days_until.birthday <= 4"
    configure({"time_zone": "Etc/GMT-9", "segments": [{"name": "s", "when": when}],
               "promotions": [{"name": "gift", "percent": "50", "segments": ["s"]}]})
    assert OTHER.GetSegments(customer_id="tokyo").segments == ["s"]
    report = OTHER.GetReport(by_segment=True)
    assert [(row.segment, row.customers) for row in report.rows if row.segment == "s"] == [("s", 1)], report
    assert "gift" in str(OTHER.QuotePrices(customer_id="tokyo", lines=[{"sku_id": "TEA", "quantity": 1}]))


def a_holdout_is_recorded_but_not_delivered():
    configure(holdout_percent=100)
    record("CART_ADD", "TEA", customer_id="control")
    grant("control")
    assert [each.holdout for each in scanned() if each.customer_id == "control"] == [True]
    configure()
    record("CART_ADD", "MUG", customer_id="control")
    triggers = (each for response in OTHER.WatchTriggers() for each in response.triggers)
    assert next(each for each in triggers if each.customer_id == "control").sku_ids == ["MUG", "TEA"]


def withdrawal_and_erasure_end_the_new_kinds():
    configure(welcome_duration=SOON)
    grant("gone")
    expect(gone=["WELCOME"], fresh=["WELCOME", "POST_PURCHASE MUG"])
    grant("fresh", False)
    NODE.EraseCustomer(customer_id="gone")
    expect(gone=[], fresh=[])


for case in (switching_on_mails_nobody_about_old_history, one_cart_per_person,
             any_purchase_of_the_person_withdraws_a_cart, dismissals_preferences_and_rules_apply,
             a_released_hold_is_no_restock, a_public_promotion_is_a_price_drop,
             triggers_wait_for_a_segment_and_for_local_quiet_hours, days_are_local,
             a_holdout_is_recorded_but_not_delivered, withdrawal_and_erasure_end_the_new_kinds):
    run(case)
