# SPDX-License-Identifier: Apache-2.0
"""The cases of trigger_rules.sh."""
import datetime
import time
import uuid

from nodes import given, lead_all, run, until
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
    triggers, probes = [], list(waiting)
    stream = OTHER.WatchTriggers(include_holdout=True)
    while waiting:
        triggers += next(stream).triggers
        waiting -= {each.customer_id for each in triggers}
    stream.cancel()
    for probe in probes:  # so that a shard's scan stays one page
        NODE.EraseCustomer(customer_id=probe)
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


def a_merge_ends_the_triggers_of_the_merged_account_and_repeats_none():
    configure(post_purchase_duration=SOON, lapsing_duration=SOON, welcome_duration=SOON, price_drop_percent=10)
    mailed = ["ABANDONED_CART TEA", "WELCOME", "PRICE_DROP TEA", "POST_PURCHASE MUG", "LAPSING MUG"]
    grant("kept")
    for account in "merged", "taken":
        NODE.LinkIdentity(customer_id=account, visitor_id=f"{account}-phone")
        record("PURCHASE", "MUG", customer_id=account)
        record("WISHLIST", "TEA", customer_id=account, price={"currency": "EUR", "units": 200})
        record("CART_ADD", "TEA", visitor_id=f"{account}-phone")
        grant(account, False)
        time.sleep(0.01)  # its welcome is due with the rest
        grant(account)
    expect(kept=["WELCOME"], merged=mailed, taken=mailed)
    NODE.MergeCustomers(customer_id="kept", merged_customer_id="merged")
    expect(kept=["WELCOME"], merged=[])
    configure(post_purchase_duration=SOON, lapsing_duration=SOON, welcome_duration={"seconds": 1})
    time.sleep(1)  # the account is then older than a welcome takes
    NODE.MergeCustomers(customer_id="unknown", merged_customer_id="taken")
    time.sleep(1)  # and so is the profile that the merge created
    expect(unknown=[], taken=[])
    record("CART_ADD", "MUG", customer_id="merged")
    expect(kept=["WELCOME", "ABANDONED_CART MUG TEA"], merged=[])


def a_trigger_goes_with_its_cause():
    configure(post_purchase_duration=SOON)
    carts = "unlinks", "erases", "refuses", "deletes", "shares"
    for customer in carts:
        if customer == "deletes":
            record("CART_ADD", "TEA", customer_id=customer, profile_id="child")
        else:
            record("CART_ADD", "TEA", visitor_id=customer)
            NODE.LinkIdentity(customer_id=customer, visitor_id=customer)
    record("CART_ADD", "MUG", customer_id="shares")
    order = hold("TEA", buyer={"customer_id": "cancels"})
    NODE.CommitHold(hold_id=order)
    for customer in *carts, "cancels":
        grant(customer)
    expect(**{customer: ["ABANDONED_CART TEA"] for customer in carts[:4]},
           shares=["ABANDONED_CART MUG TEA"], cancels=["POST_PURCHASE TEA"])
    for customer in "unlinks", "shares":
        NODE.UnlinkIdentity(customer_id=customer, visitor_id=customer)
    NODE.EraseCustomer(visitor_id="erases")
    NODE.SetVisitorConsent(visitor_id="refuses", personalization_withdrawn=True)
    NODE.DeleteSubProfile(customer_id="deletes", profile_id="child")
    NODE.CancelHold(hold_id=order)
    scanned()
    expect(**{customer: [] for customer in carts[:4]}, shares=["ABANDONED_CART MUG"], cancels=[])
    for customer, skus in ("erases", []), ("cancels", ["TEA"]):
        stored = [each for part in NODE.ExportCustomer(customer_id=customer) for each in part.triggers]
        assert [(each.withdrawn, each.sku_ids) for each in stored] == [(True, skus)], stored


def an_order_edit_leaves_the_rest_of_the_cart():
    configure()
    for sku in "D", "E", "F":
        stock(sku)
    NODE.LinkIdentity(customer_id="edits-as-guest", visitor_id="editor")
    buyers = {"edits-early": {"customer_id": "edits-early"}, "edits-late": {"customer_id": "edits-late"},
              "edits-as-guest": {"visitor_id": "editor"}}
    orders = {customer: hold("D", buyer=buyer) for customer, buyer in buyers.items()}
    for customer, order in orders.items():
        NODE.CommitHold(hold_id=order)
        record("CART_ADD", "E", customer_id=customer)
    record("CART_ADD", "F", customer_id="edits-early")
    grant("edits-late")
    grant("edits-as-guest")
    scanned()
    for order in orders.values():
        NODE.EditHold(hold_id=order, lines=[{"sku_id": "F", "location_id": "a", "quantity": 1}])
    grant("edits-early")
    expect(**{customer: ["ABANDONED_CART E"] for customer in buyers})
    NODE.CommitHold(hold_id=hold("D", buyer=buyers["edits-as-guest"]))
    scanned()
    expect(**{"edits-as-guest": []})


def another_variant_fulfils_a_wish():
    configure(back_in_stock=True)
    NODE.UpsertProduct(product={"product_id": "jacket"})
    stock("J-S", 0, product_id="jacket")
    stock("J-M", product_id="jacket")
    record("PURCHASE", "J-M", customer_id="bought-before")
    for customer in "bought-before", "bought-since", "bought-for-child":
        record("WISHLIST", "J-S", customer_id=customer)
        grant(customer)
    scanned()
    record("PURCHASE", "J-M", customer_id="bought-since")
    record("PURCHASE", "J-M", customer_id="bought-for-child", profile_id="child")
    stock("J-S", 5, product_id="jacket")
    back = ["BACK_IN_STOCK J-S"]
    expect(**{"bought-before": back, "bought-since": [], "bought-for-child": back})
    record("PURCHASE", "J-M", customer_id="bought-before")
    scanned()
    expect(**{"bought-before": []})


def triggers_wait_for_a_payment():
    configure(price_drop_percent=10)
    buyers = {"pays": {"customer_id": "pays"}, "gives-up": {"customer_id": "gives-up", "profile_id": "child"},
              "pays-as-guest": {"visitor_id": "tablet"}}
    NODE.LinkIdentity(customer_id="pays-as-guest", visitor_id="tablet")
    stock("J-M", 50, product_id="jacket")
    holds = {name: hold("J-M", buyer=buyer) for name, buyer in buyers.items()}
    holds["owns"] = NODE.CreateHold(lines=[{"sku_id": sku, "quantity": 1} for sku in ("TEA", "E", "F", "J-M")], owner="owns").hold.hold_id
    for name in holds:
        record("CART_ADD", "J-M", customer_id=name)
        record("WISHLIST", "J-S", "MUG", customer_id=name, price={"currency": "EUR", "units": 200})
        grant(name)
    other = ["PRICE_DROP MUG"]
    expect(**dict.fromkeys(holds, other))
    for name, hold_id in holds.items():
        (NODE.CommitHold if name.startswith("pays") else NODE.ReleaseHold)(hold_id=hold_id)
    expect(**{name: other if name.startswith("pays") else [*other, "ABANDONED_CART J-M", "PRICE_DROP J-S"] for name in holds})


def a_low_rating_hides_the_product():
    configure()
    NODE.LinkIdentity(customer_id="rates-as-guest", visitor_id="kiosk")
    record("RATING", "J-M", visitor_id="kiosk", detail="1")
    record("RATING", "J-S", customer_id="rates-variant", detail="2")
    record("RATING", "jacket", customer_id="rates-product", detail="1/5")
    record("RATING", "J-M", customer_id="rates-later", detail="5")
    haters = "rates-as-guest", "rates-variant", "rates-product"
    for name in *haters, "rates-later":
        record("PURCHASE", "J-M", customer_id=name, occurred_time={"seconds": int(time.time()) - DAY})
        record("CART_ADD", "J-M", "TEA", customer_id=name)
        grant(name)
        shown = {item.sku_id for placement in ("for-you", "buy-again", "trending", "recently-viewed", "session", "new")
                 for item in OTHER.Recommend(customer_id=name, placement=placement, count=50,
                                             separate_variants=True, budget={"soft": {"seconds": 2}}).items}
        assert shown and shown.isdisjoint({"J-S", "J-M"}) == (name in haters), (name, shown)
    expect(**{name: ["ABANDONED_CART TEA"] for name in haters}, **{"rates-later": ["ABANDONED_CART J-M TEA"]})
    record("RATING", "J-M", customer_id="rates-later", detail="1")
    scanned()
    expect(**{"rates-later": ["ABANDONED_CART TEA"]})


def the_year_covers_the_whole_person_and_a_deleted_sub_profile():
    def order(number, units, days=1, currency="EUR", **buyer):
        total = {"currency": currency, "units": units}
        return NODE.RecordOrder(order={
            "source": "till", "order_number": number, "version": 1, "buyer": buyer, "order_time": {"seconds": now - days * DAY},
            "lines": [{"reference": sku, "sku_id": sku, "quantity": 1, "total": total} for sku in ("KITE", "BALL")]}).order.hold_id

    def has(orders, euros, dollars=14):
        when = f"customer.orders_365d = {orders} AND customer.spend_365d.EUR = {euros} AND customer.spend_365d.USD = {dollars}"
        configure({"segments": [{"name": "exact", "when": when}]})
        until(lambda: OTHER.GetSegments(customer_id="loyal").segments == ["exact"])

    now = int(time.time())
    stock("KITE", 50)
    stock("BALL", 50)
    gift, _ = (order("1", 300, customer_id="loyal", profile_id="mia") for _ in range(2))
    order("2", 1000, days=400, customer_id="loyal", profile_id="mia")
    order("3", 7, currency="USD", visitor_id="abroad")
    order("4", 10, days=360, customer_id="loyal-too", profile_id="mia")
    NODE.LinkIdentity(customer_id="loyal", visitor_id="abroad")
    NODE.MergeCustomers(customer_id="loyal", merged_customer_id="loyal-too")
    has(3, 620)
    before = NODE.GetInsights(customer_id="loyal").insights
    NODE.DeleteSubProfile(customer_id="loyal", profile_id="mia")
    has(3, 620)
    assert NODE.GetInsights(customer_id="loyal").insights == before
    for sku, orders, euros in ("KITE", 3, 320), ("BALL", 2, 20):
        NODE.CancelHold(hold_id=gift, lines=[{"sku_id": sku, "quantity": 1}])
        has(orders, euros)
    kept = [each.event for part in NODE.ExportCustomer(customer_id="loyal") for each in part.events if not each.event.visitor_id]
    assert kept and all(each.sku_id.startswith("souk-deleted:") and not each.profile_id for each in kept), kept
    NODE.EraseCustomer(customer_id="loyal")
    has(0, 0, 0)


for case in (switching_on_mails_nobody_about_old_history, one_cart_per_person,
             any_purchase_of_the_person_withdraws_a_cart, dismissals_preferences_and_rules_apply,
             a_released_hold_is_no_restock, a_public_promotion_is_a_price_drop,
             triggers_wait_for_a_segment_and_for_local_quiet_hours, days_are_local,
             a_holdout_is_recorded_but_not_delivered, withdrawal_and_erasure_end_the_new_kinds,
             a_merge_ends_the_triggers_of_the_merged_account_and_repeats_none, a_trigger_goes_with_its_cause,
             an_order_edit_leaves_the_rest_of_the_cart, another_variant_fulfils_a_wish, triggers_wait_for_a_payment,
             a_low_rating_hides_the_product, the_year_covers_the_whole_person_and_a_deleted_sub_profile):
    run(case)
