# SPDX-License-Identifier: Apache-2.0
"""The steps of experiments.sh."""
import collections
import json
import math
import os
import pathlib
import random
import time

from nodes import given, purchases, refusal, run

STATE = pathlib.Path(os.environ["SOUK_FOLDER"], "state.json")
CUSTOMERS = [f"c{number}" for number in range(400)]
BRANDS = {"A1": "acme", "A2": "acme", "B1": "bolt"}


def document(start, experiments=()):
    return {
        "placements": [{"name": "home", "extends": "trending"}, {"name": "bolts", "extends": "new"}],
        "segments": [{"name": "gold", "when": "customer.attributes.tier = gold"},
                  {"name": "buyers", "when": "customer.purchase_days >= 1"}],
        "rules": [{"name": "only-bolts", "placements": ["bolts"], "items": "brand = acme", "exclude": True}],
        "promotions": [{"name": "ten", "percent": "10"}],
        "experiments": [*experiments, {
            "name": "test", "placement": "home", "holdout_percent": 20, "start_time": {"seconds": start},
            "variants": [{"name": "control"}, {"name": "new", "placement": "bolts", "promotions": ["ten"]}]}]}


def served(node, **actor):
    """The variant, after checking that each call treats the actor as it says."""
    answer = node.Recommend(placement="home", **actor)
    ranked = node.RankItems(placement="home", sku_ids=["B1", "A2", "A1"], **actor)
    price = node.QuotePrices(lines=[{"sku_id": "B1"}], **actor).prices[0]
    variant = answer.experiment.variant
    assert ranked.experiment == answer.experiment
    shown = sorted(item.sku_id for item in answer.items)
    assert shown == {"holdout": [], "new": ["B1"]}.get(variant, sorted(BRANDS)), (variant, shown)
    if variant == "holdout":
        assert [(each.item.sku_id, each.item.score) for each in ranked.items] == [
            ("B1", 0), ("A2", 0), ("A1", 0)], ranked
    assert (price.offered_price.units, price.personalized) == ((9, True) if variant == "new" else (10, False))
    return variant, answer


def full_report(node):
    return [str(node.GetReport(experiment="test", exposure="EXPOSURE_GROUPING_BRAND", **by))
            for by in ({}, {"by_placement": True, "by_segment": True})]


def shop(node, customer, chance):
    """Records a visit, and returns what it should add to the report."""
    variant, answer = served(node, customer_id=customer)
    events = [{"kind": "EVENT_KIND_VIEW", "sku_id": "A1"}]
    events += [{"kind": "EVENT_KIND_IMPRESSION", "sku_id": item.sku_id, "answer_id": answer.answer_id}
               for item in answer.items]
    clicks = bool(answer.items) and chance.random() < 0.4
    units = chance.choice([0, 0, 1, 3])
    if clicks:
        events.append({"kind": "EVENT_KIND_CLICK", "sku_id": "B1", "answer_id": answer.answer_id})
    if units:
        events.append({"kind": "EVENT_KIND_PURCHASE", "sku_id": "B1", "quantity": units,
                           "price": {"currency": "EUR", "units": 10}})
    assert not node.RecordEvents(events=[
        dict(event, event_id=str(number), customer_id=customer) for number, event in enumerate(events)]).failures
    return {"variant": variant, "impressions": len(answer.items), "clicks": int(clicks), "revenue": 10 * units}


def the_report_adds_up(node, visits):
    report = node.GetReport(experiment="test", exposure="EXPOSURE_GROUPING_BRAND")
    assert [row.variant for row in report.rows] == ["control", "new", "holdout"] and report.coverage == 1
    for row in report.rows:
        own = [visit for visit in visits.values() if visit["variant"] == row.variant]
        revenues = [visit["revenue"] for visit in own]
        assert (row.customers, row.revenue.units) == (len(own), sum(revenues)), row
        assert row.clicks == sum(visit["clicks"] for visit in own), row
        assert row.impressions == sum(visit["impressions"] for visit in own), row
        mean = sum(revenues) / len(own)
        error = math.sqrt(sum((each - mean) ** 2 for each in revenues) / (len(own) - 1) / len(own))
        assert math.isclose(row.revenue_per_customer.interval.upper, mean + 1.96 * error, rel_tol=1e-4)
    assert [(row.variant, row.name, round(row.impression_share, 2)) for row in report.exposure] == [
        ("control", "acme", 0.67), ("control", "bolt", 0.33), ("new", "bolt", 1), ("holdout", "bolt", 0)]
    (row,) = node.GetReport(by_placement=True).rows
    assert (row.placement, row.revenue.units) == (
        "home", sum(visit["revenue"] * visit["clicks"] for visit in visits.values())), row


def segments_are_those_of_the_start(node):
    def sizes(**request):
        found = collections.Counter()
        for row in node.GetReport(by_segment=True, **request).rows:
            found[row.segment] += row.customers
        return found

    assert sizes(experiment="test") == {"gold": 50, "(none)": 350}
    assert sizes()["buyers"] == node.GetReport().rows[0].buyers


def begin(node):
    node.UpsertLocation(location={"location_id": "a"})
    for sku, brand in BRANDS.items():
        node.UpsertSku(sku={"sku_id": sku, "brand": brand, "price": {"currency": "EUR", "units": 10}})
        node.SetStock(sku_id=sku, location_id="a", on_hand=9)
    for customer in CUSTOMERS[:50]:
        node.UpsertCustomer(customer={"customer_id": customer, "attributes": [{"name": "tier", "text": "gold"}]})
    start, chance = int(time.time()) - 60, random.Random(1)
    node.ApplyMerchandising(spec=document(start))
    visits = {customer: shop(node, customer, chance) for customer in CUSTOMERS}
    run(the_report_adds_up, node, visits)
    run(segments_are_those_of_the_start, node)
    STATE.write_text(json.dumps({"start": start, "visits": visits, "report": full_report(node)}))
    node.ApplyMerchandising(spec=document(start, experiments=[{
        "name": "other", "start_time": {"seconds": 1}, "variants": [{"name": "x"}, {"name": "y"}]}]))


def unchanged(*nodes):
    state = json.loads(STATE.read_text())
    for node in nodes:
        for customer in CUSTOMERS[:100]:
            variant = state["visits"][customer]["variant"]
            assert served(node, customer_id=customer)[0] == variant
            assert node.GetAssignments(customer_id=customer).assignments[1].variant == variant
        assert full_report(node) == state["report"]


def consent_and_erasure_apply(node):
    visits = json.loads(STATE.read_text())["visits"]
    withdrawn, private, erased = [name for name in CUSTOMERS if visits[name]["variant"] == "new"][:3]
    assert served(node)[0] == ""
    assert not node.Recommend(placement="home", customer_id=withdrawn, no_personalization=True).HasField("experiment")
    node.UpsertCustomer(customer={"customer_id": withdrawn, "consent": {"personalization_withdrawn": True}})
    node.UpsertCustomer(customer={"customer_id": private, "consent": {"evidence_withdrawn": True}})
    node.EraseCustomer(customer_id=erased)
    assert served(node, customer_id=withdrawn)[0] == ""
    assert not node.GetAssignments(customer_id=withdrawn).assignments
    the_report_adds_up(node, {name: visit for name, visit in visits.items()
                              if name not in (withdrawn, private, erased)})


def currencies_are_not_mixed(node):
    before = node.GetReport().rows[0].revenue
    node.RecordEvents(events=[{"event_id": "1", "visitor_id": "v", "kind": "EVENT_KIND_PURCHASE", "sku_id": "A1",
                                   "price": {"currency": "USD", "units": 7}}])
    assert refusal(node.GetReport) == refusal(node.GetReport, currency="usd") == "INVALID_ARGUMENT"
    assert node.GetReport(currency="USD").rows[0].revenue.units == 7
    assert node.GetReport(currency="EUR").rows[0].revenue == before


def lost_events_show_in_the_sample_ratio(node):
    visitors = [f"v{number}" for number in range(600)]
    node.RecordEvents(events=[
        {"event_id": "1", "visitor_id": name, "kind": "EVENT_KIND_VIEW", "sku_id": "A1"} for name in visitors
        if node.GetAssignments(visitor_id=name).assignments[1].variant == "new"])
    assert node.GetReport(experiment="test", currency="EUR").sample_ratio.mismatch


def large_skus_have_their_exposure(node):
    attributes = [{"name": f"a{number}", "text": "x" * 4000} for number in range(60)]
    skus = [f"L{number}" for number in range(80)]
    for sku in skus:
        node.UpsertSku(sku={"sku_id": sku, "brand": "large", "attributes": attributes})
    node.RecordEvents(events=purchases("lena", skus))
    report = node.GetReport(currency="EUR", exposure="EXPOSURE_GROUPING_BRAND")
    assert [row.purchases for row in report.exposure if row.name == "large"] == [len(skus)]


def end(node):
    run(consent_and_erasure_apply, node)
    run(currencies_are_not_mixed, node)
    run(lost_events_show_in_the_sample_ratio, node)
    run(large_skus_have_their_exposure, node)


run({step.__name__: step for step in (begin, unchanged, end)}[os.environ["SOUK_STEP"]], *given())
