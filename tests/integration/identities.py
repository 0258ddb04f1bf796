# SPDX-License-Identifier: Apache-2.0
"""The cases of identities.sh: a table of features against a table of identities.

Each person shops once under some id: they buy two teas, by an event or by an order, dismiss the mug,
see the pot three times and leave a pan in the cart. Every feature is then asked under the customer id,
on another node and with no wait.
"""
import dataclasses
import os
import time
import uuid

from nodes import given, refusal, run, until

NODES = given()
WRITER, READER = NODES[0], NODES[1]
SPEC = {
    "segments": [{"name": "buyer", "when": "customer.purchase_days > 0"}],
    "promotions": [{"name": "first-order", "percent": "10", "items": "sku_id = MUG", "when": "customer.purchase_days = 0"},
                   {"name": "once", "percent": "50", "items": "sku_id = JUG", "limit_per_customer": 1},
                   {"name": "tested", "percent": "20", "items": "sku_id = POT"}],
    "rules": [{"name": "fatigue", "cap": {"impressions": 3, "window": {"seconds": 86400}}}],
    "experiments": [{"name": "price", "start_time": {"seconds": 1}, "placement": "new",
                     "variants": [{"name": "control"}, {"name": "cheap", "promotions": ["tested"]}]}],
    "triggers": {"abandoned_cart_duration": {"seconds": 3}, "scan_duration": {"nanos": 200000000}},
}


def record(actor, kind, *skus, **fields):
    events = [dict(event_id=uuid.uuid4().hex, kind="EVENT_KIND_" + kind, sku_id=sku, **actor, **fields) for sku in skus]
    assert WRITER.RecordEvents(events=events).stored == len(skus)


def order(buyer, sku, quantity, **fields):
    hold = WRITER.CreateHold(lines=[{"sku_id": sku, "location_id": "a", "quantity": quantity}], buyer=buyer, **fields).hold
    WRITER.CommitHold(hold_id=hold.hold_id)


def shop(actor, by):
    if by == "order":
        order(actor, "TEA", 2)
    else:
        record(actor, "PURCHASE", "TEA", quantity=2, price={"currency": "EUR", "units": 10})
    record(actor, "DISMISS", "MUG")
    record(actor, "IMPRESSION", "POT", "POT", "POT")
    record(actor, "CART_ADD", "PAN")


def link(customer, visitor):
    WRITER.LinkIdentity(customer_id=customer, visitor_id=visitor)


# What happens before and after the shopping, and under which id that is. `other` is a visitor or an account.
STEPS = {
    "link": link,
    "link to other": lambda _, other: link(other, other),
    "100 logins": lambda name, other: [link(name, f"{other}-{number}") for number in range(100)],
    "unlink": lambda name, other: WRITER.UnlinkIdentity(customer_id=name, visitor_id=other),
    "merge": lambda name, other: WRITER.MergeCustomers(customer_id=name, merged_customer_id=other),
    "open other": lambda _, other: WRITER.UpsertCustomer(customer={"customer_id": other, "consent": {"marketing_granted": True}}),
    "refuse": lambda _, other: WRITER.SetVisitorConsent(visitor_id=other, personalization_withdrawn=True),
    "erase visitor": lambda _, other: WRITER.EraseCustomer(visitor_id=other),
    "erase": lambda name, _: WRITER.EraseCustomer(customer_id=name),
    "open": lambda name, _: WRITER.UpsertCustomer(customer={"customer_id": name, "consent": {"marketing_granted": True}}),
}
ACTORS = {
    "customer": lambda name, _: {"customer_id": name},
    "sub-profile": lambda name, _: {"customer_id": name, "profile_id": "mia"},
    "visitor": lambda _, other: {"visitor_id": other},
    "other": lambda _, other: {"customer_id": other},
    "other's sub-profile": lambda _, other: {"customer_id": other, "profile_id": "mia"},
}
# The aspects in which the shopping counts for the customer.
ALL, ACCOUNT, NONE = {"taste", "spend", "records"}, {"spend", "records"}, set()
ORDERS = {"orders", "records"}  # the spend, but only of an order
IDENTITIES = {
    "customer": ([], "customer", [], ALL),
    "linked before": (["link"], "visitor", [], ALL),
    "linked after": ([], "visitor", ["link"], ALL),
    "linked 100 logins ago": ([], "visitor", ["link", "100 logins"], ALL),
    "sub-profile": ([], "sub-profile", [], ACCOUNT),
    "merged before": (["open other", "merge"], "other", [], ALL),
    "merged after": ([], "other", ["merge"], ALL),
    "visitor of merged": (["link to other"], "visitor", ["merge"], ALL),
    "sub-profile of merged": ([], "other's sub-profile", ["merge"], ACCOUNT),
    "refusing visitor": (["link"], "visitor", ["refuse"], ORDERS),
    "visitor that refused first": (["link", "refuse"], "visitor", [], ORDERS),
    "unlinked": (["link"], "visitor", ["unlink"], NONE),
    "erased visitor": (["link"], "visitor", ["erase visitor"], NONE),
    "erased": (["link"], "visitor", ["erase", "open"], NONE),
    "merged and erased": (["link to other"], "visitor", ["merge", "erase", "open"], NONE),
}


@dataclasses.dataclass
class Person:
    identity: str
    by: str

    @property
    def name(self):
        return "".join(letter if letter.isalnum() else "-" for letter in f"{self.identity} by {self.by}")

    def live(self):
        before, actor, after, _ = IDENTITIES[self.identity]
        ids = self.name, "other-" + self.name
        for step in ["open", *before]:
            STEPS[step](*ids)
        shop(ACTORS[actor](*ids), self.by)
        for step in after:
            STEPS[step](*ids)

    def counts(self, aspect):
        aspects = IDENTITIES[self.identity][3]
        return aspect in aspects or (aspect == "spend" and self.by == "order" and "orders" in aspects)

    @property
    def tracked(self):
        return "spend" in IDENTITIES[self.identity][3]


PEOPLE = [Person(identity, by) for identity in IDENTITIES for by in ("event", "order")]


def shown(name, placement, **fields):
    answer = READER.Recommend(customer_id=name, placement=placement, count=10, budget={"soft": {"seconds": 5}}, **fields)
    return {item.sku_id for item in answer.items}


def spend(name):
    return [each.total.units for each in READER.GetInsights(customer_id=name).insights.spend]


def exported(name):
    return [each.event.sku_id for part in READER.ExportCustomer(customer_id=name) for each in part.events]


def offered(sku, **actor):
    return READER.QuotePrices(lines=[{"sku_id": sku}], **actor).prices[0].promotion


# Each says whether the feature sees the shopping.
FEATURES = {
    "exclude_purchased": ("taste", lambda name: "TEA" not in shown(name, "trending", exclude_purchased=True)),
    "dismissal": ("taste", lambda name: "MUG" not in shown(name, "trending")),
    "frequency cap": ("taste", lambda name: "POT" not in shown(name, "trending")),
    "favourite brand": ("taste", lambda name: bool(READER.GetInsights(customer_id=name).insights.brands)),
    "spend": ("spend", lambda name: {(): False, (20,): True}[tuple(spend(name))]),
    "segment": ("spend", lambda name: "buyer" in READER.GetSegments(customer_id=name).segments),
    "segment listing": ("spend", lambda name: name in members("buyer")),
    "first-order price": ("spend", lambda name: offered("MUG", customer_id=name) != "first-order"),
    "export": ("records", lambda name: {0: False, 1: True}[exported(name).count("TEA")]),
}


def members(segment):
    found, token = [], None
    while token != "":
        page = READER.ListSegmentMembers(segment=segment, page_token=token or "")
        found, token = [*found, *page.customer_ids], page.next_page_token
    return found


def check(person):
    wrong = [feature for feature, (aspect, sees) in FEATURES.items() if sees(person.name) != person.counts(aspect)]
    orders = READER.ListOrders(customer_id=person.name).orders
    wrong += ["orders"] * (len(orders) != (person.by == "order" and person.counts("records")))
    return [f"{person.name}: {feature}" for feature in wrong]


def set_up():
    WRITER.UpsertLocation(location={"location_id": "a"})
    for sku in "TEA", "MUG", "POT", "PAN", "JUG":
        WRITER.UpsertSku(sku={"sku_id": sku, "brand": "Leaf", "price": {"currency": "EUR", "units": 10}})
        WRITER.SetStock(sku_id=sku, location_id="a", on_hand=1000)
    version = WRITER.ApplyMerchandising(spec=SPEC).version
    until(lambda: READER.GetSegments(customer_id="nobody").merchandising_version == version)


def every_feature_sees_every_identity_at_once():
    wrong = []
    for person in PEOPLE:
        person.live()
        wrong += check(person)
    assert not wrong, wrong


def every_feature_still_sees_every_identity():
    until(lambda: refusal(READER.GetSegments, customer_id="nobody") is None and offered("MUG", customer_id="nobody"))
    wrong = [each for person in PEOPLE for each in check(person)]
    assert not wrong, wrong


def each_person_gets_one_cart_trigger():
    wanted, got = {person.name for person in PEOPLE if person.tracked}, []
    for response in READER.WatchTriggers():
        got += [trigger.customer_id for trigger in response.triggers]
        if wanted <= set(got):
            break
    assert sorted(got) == sorted(wanted), set(got) ^ wanted


def the_report_counts_each_purchase_once():
    row = READER.GetReport().rows[0]
    buyers = sum(person.tracked or person.identity == "unlinked" for person in PEOPLE)
    assert (row.buyers, row.orders, row.revenue.units) == (buyers, buyers, 20 * buyers), (row, buyers)


def a_new_account_keeps_the_prices_and_variants_of_its_visitor():
    def experience(**actor):
        return (offered("POT", **actor), READER.GetAssignments(**actor).assignments[0].variant,
                READER.Recommend(placement="new", budget={"soft": {"seconds": 5}}, **actor).experiment.variant)

    seen = set()
    for number in range(20):
        guest, old = experience(visitor_id=f"guest{number}"), f"old{number}"
        if number % 2:
            record({"customer_id": f"new{number}"}, "VIEW", "POT")
        link(f"new{number}", f"guest{number}")
        assert experience(customer_id=f"new{number}") == guest
        record({"customer_id": old}, "VIEW", "POT", occurred_time={"seconds": int(time.time()) - 7200})
        before = experience(customer_id=old)
        link(old, f"device{number}")
        assert experience(customer_id=old) == before
        seen.add(guest)
    assert seen == {("", "control", "control"), ("tested", "cheap", "cheap")}


def impressions_displace_no_spend():
    ann = {"customer_id": "ann"}
    order(ann, "TEA", 60)
    for _ in range(41):
        record(ann, "IMPRESSION", *["POT"] * 500)
    assert spend("ann") == [600] and offered("MUG", **ann) == ""


def a_merge_brings_attributes_preferences_consent_and_redemptions():
    WRITER.UpsertCustomer(customer={"customer_id": "ben", "attributes": [{"name": "tier", "text": "gold"}]})
    WRITER.UpsertCustomer(customer={"customer_id": "benny", "consent": {"evidence_withdrawn": True},
                                    "attributes": [{"name": "tier", "text": "tin"}, {"name": "city", "text": "Ulm"}]})
    WRITER.SetPreference(customer_id="benny", preference={"name": "no-pan", "effect": "PREFERENCE_EFFECT_NEVER", "filter": "sku_id = PAN"})
    token = WRITER.QuotePrices(lines=[{"sku_id": "JUG"}], customer_id="benny", for_hold=True).quote_token
    order({"customer_id": "benny"}, "JUG", 1, quote_token=token)
    assert offered("JUG", customer_id="ben") == "once"
    for _ in range(2):
        assert WRITER.MergeCustomers(customer_id="ben", merged_customer_id="benny").persona.merged_customer_ids == ["benny"]
    ben = READER.GetCustomer(customer_id="ben").customer
    assert {each.name: each.text for each in ben.attributes} == {"tier": "gold", "city": "Ulm"}
    assert ben.consent.evidence_withdrawn and "PAN" not in shown("ben", "trending")
    assert spend("ben") == [5] and offered("JUG", customer_id="ben") == ""
    assert len(READER.ListRedemptions(customer_id="ben").redemptions) == 1
    assert "benny" not in members("buyer")
    for customer, merged, code in (("ann", "benny", "ALREADY_EXISTS"), ("benny", "ann", "ALREADY_EXISTS"),
                                   ("ben", "ben", "INVALID_ARGUMENT"), ("ben", "nobody", "NOT_FOUND")):
        assert refusal(WRITER.MergeCustomers, customer_id=customer, merged_customer_id=merged) == code
    WRITER.MergeCustomers(customer_id="cem", merged_customer_id="ben")
    assert spend("cem") == [5] and offered("JUG", customer_id="cem") == ""
    WRITER.EraseCustomer(customer_id="cem")
    assert refusal(READER.GetCustomer, customer_id="benny") == "NOT_FOUND"


def a_merged_id_is_no_way_around_the_persons_choices():
    def consent(name):
        return READER.GetCustomer(customer_id=name).customer.consent

    def marketing(name, granted):
        WRITER.UpsertCustomer(customer={"customer_id": name, "consent": {"marketing_granted": granted}})

    never = {"name": "no-pan", "effect": "PREFERENCE_EFFECT_NEVER", "filter": "sku_id = PAN"}
    dee, old = {"customer_id": "dee"}, {"customer_id": "dee-old"}
    marketing("dee", True)
    marketing("dee-old", False)
    WRITER.SetPreference(preference=never, **dee)
    order(dee, "JUG", 1, quote_token=WRITER.QuotePrices(lines=[{"sku_id": "JUG"}], for_hold=True, **dee).quote_token)
    assert "PAN" in shown("dee-old", "trending") and offered("JUG", **old) == "once"
    WRITER.MergeCustomers(merged_customer_id="dee-old", **dee)
    assert not consent("dee").marketing_granted
    assert offered("JUG", **old) == offered("MUG", **old) == ""
    assert shown("dee-old", "trending") == shown("dee", "trending") and "PAN" not in shown("dee", "trending")
    for personal in True, False:
        items = READER.Recommend(placement="trending", count=10, budget={"soft": {"seconds": 5}},
                                 no_personalization=not personal, **old).items
        assert [item.offer.promotion for item in items if item.sku_id == "JUG"] == [""]
    assert refusal(WRITER.SetPreference, preference=never, **old) == "ALREADY_EXISTS"
    marketing("dee", True)
    marketing("dee-old", False)
    assert not consent("dee").marketing_granted and not consent("dee").personalization_withdrawn
    WRITER.UpsertCustomer(customer={"consent": {"personalization_withdrawn": True}, **old})
    assert consent("dee").personalization_withdrawn
    assert WRITER.EraseCustomer(**old).proof.owner_remains

    record({"customer_id": "eli-old"}, "VIEW", "POT")
    WRITER.MergeCustomers(customer_id="eli", merged_customer_id="eli-old")
    token = WRITER.QuotePrices(lines=[{"sku_id": "JUG"}], customer_id="eli-old", for_hold=True).quote_token
    order({"customer_id": "eli-old"}, "JUG", 1, quote_token=token)
    assert READER.GetCustomer(customer_id="eli").customer.customer_id == "eli" and offered("JUG", customer_id="eli") == ""


def an_order_replaces_its_events_under_any_id_of_the_person():
    for number, (sender, buyer) in enumerate([("customer", "customer"), ("customer", "visitor"), ("visitor", "customer")] * 3):
        ids = f"fox{number}", f"fox{number}-phone"
        link(*ids)
        held = WRITER.CreateHold(lines=[{"sku_id": sku, "location_id": "a", "quantity": 2} for sku in ("TEA", "POT")],
                                 buyer=ACTORS[buyer](*ids)).hold.hold_id
        record(ACTORS[sender](*ids), "PURCHASE", "TEA", hold_id=held, price={"currency": "EUR", "units": 7})
        WRITER.CommitHold(hold_id=held)
        until(lambda ids=ids: spend(ids[0]) == [40])
        record(ACTORS[sender](*ids), "RETURN", "POT", hold_id=held)
        assert spend(ids[0]) == [30], (sender, buyer, spend(ids[0]))


def a_recall_names_the_customer_of_today():
    def held_by(**buyer):
        line = [{"sku_id": "TEA", "location_id": "a", "quantity": 1}]
        first = WRITER.CreateHold(lines=line, buyer=buyer).hold.hold_id
        second = WRITER.CreateHold(lines=line, replaces=[first]).hold.hold_id
        WRITER.CommitHold(hold_id=second)
        return second

    holds = [held_by(visitor_id="gus-phone"), held_by(customer_id="gus-old"), held_by(customer_id="gus-old", profile_id="kid"),
             held_by(customer_id="gus", profile_id="baby"), held_by(visitor_id="passer-by")]
    link("gus", "gus-phone")
    WRITER.MergeCustomers(customer_id="gus", merged_customer_id="gus-old")
    WRITER.DeleteSubProfile(customer_id="gus", profile_id="baby")
    assert [(each.customer_id or each.visitor_id, each.current_customer_id) for each in READER.BatchGetBuyers(hold_ids=holds).buyers] == [
        ("gus-phone", "gus"), ("gus-old", "gus"), ("gus-old", "gus"), ("gus", "gus"), ("passer-by", "")]
    assert len(READER.ListOrders(customer_id="gus").orders) == 4


def opt_in_applies_to_those_who_said_nothing():
    def withdrawn(**actor):
        return READER.GetAssignments(**actor).personalization_withdrawn

    WRITER.SetVisitorConsent(visitor_id="agreed", personalization_withdrawn=False)
    WRITER.SetLimit(name="consent_opt_in", value=1)
    until(lambda: withdrawn(visitor_id="guest0") and withdrawn(visitor_id="stranger"))
    assert not withdrawn(visitor_id="agreed") and not withdrawn(customer_id=PEOPLE[0].name)


if os.environ["SOUK_STEP"] == "begin":
    set_up()
    run(every_feature_sees_every_identity_at_once)
    run(each_person_gets_one_cart_trigger)
    run(the_report_counts_each_purchase_once)
    run(a_new_account_keeps_the_prices_and_variants_of_its_visitor)
    run(impressions_displace_no_spend)
    run(a_merge_brings_attributes_preferences_consent_and_redemptions)
    run(a_merged_id_is_no_way_around_the_persons_choices)
    run(an_order_replaces_its_events_under_any_id_of_the_person)
    run(a_recall_names_the_customer_of_today)
else:
    run(every_feature_still_sees_every_identity)
    run(opt_in_applies_to_those_who_said_nothing)
