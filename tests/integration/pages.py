# SPDX-License-Identifier: Apache-2.0
"""The cases of pages.sh."""
import uuid

from nodes import given, purchases, refusal, run

NODES = FIRST, SECOND, THIRD = given()
COMMON = [f"C{number}" for number in range(40)]
SHIRTS = [f"SHIRT-{size}" for size in "ABCDE"]
HERO = {"name": "hero", "content": [
    {"name": "wine", "featured_sku_id": "WINE", "when": "context.device = kiosk"},
    {"name": "members", "segments": ["members"], "title": "Welcome back"},
    {"name": "shirt", "featured_sku_id": "SHIRT-A", "require_stock": True, "url": "/shirt"},
    {"name": "default", "body": "Free delivery"}]}
DOCUMENT = {"content_slots": [HERO],
            "segments": [{"name": "members", "when": "customer.attributes.member = true"}],
            "rules": [{"name": "age", "when": "customer.attributes.age < 18", "items": "sku_id = WINE",
                       "exclude": True}]}


def set_up():
    FIRST.UpsertLocation(location={"location_id": "a"})
    for sku in [*COMMON, *SHIRTS, "WINE", "PEARLS", "BEADS", "LAMP"]:
        FIRST.UpsertSku(sku={"sku_id": sku, "product_id": "SHIRT" if sku in SHIRTS else "",
                             "category_path": ["necklaces"] if sku in ("PEARLS", "BEADS") else []})
        FIRST.SetStock(sku_id=sku, location_id="a", on_hand={"WINE": 0, "LAMP": 900}.get(sku, 9))
    events = [event for number in range(3) for event in purchases(f"all{number}", SHIRTS + COMMON)]
    FIRST.RecordEvents(events=events + purchases("all0", ["PEARLS"]) + purchases("more", SHIRTS))
    FIRST.UpsertCustomer(customer={"customer_id": "kid", "attributes": [{"name": "age", "number": 12}]})
    FIRST.UpsertCustomer(customer={"customer_id": "ann", "attributes": [{"name": "member", "flag": True}]})


def ids(answer):
    return [item.sku_id for item in answer.items]


def record(kind, answer_id="", **fields):
    event = {"event_id": uuid.uuid4().hex, "kind": f"EVENT_KIND_{kind}", "answer_id": answer_id, **fields}
    assert FIRST.RecordEvents(events=[event]).stored == 1


def rules_fetch_their_matches_on_every_node():
    FIRST.ApplyMerchandising(spec={"rules": [{"name": "p", "items": "category = necklaces", "pin": 1},
                                             {"name": "b", "items": "stock.available > 500", "boost": 1000}]})
    for node in NODES:
        assert ids(node.Recommend(placement="trending", count=3))[:2] == ["PEARLS", "LAMP"]


def a_shirt_in_five_sizes_is_shown_as_often_as_its_cap():
    FIRST.ApplyMerchandising(spec={"rules": [{"name": "c", "cap": {"impressions": 2, "window": {"seconds": 600}}}]})
    shown = 0
    for _ in range(4):
        for sku in ids(SECOND.Recommend(placement="trending", visitor_id="v", count=1)):
            shown += sku in SHIRTS
            record("IMPRESSION", visitor_id="v", sku_id=sku)
    assert shown == 2


def a_page_has_no_product_twice():
    FIRST.ApplyMerchandising(spec=DOCUMENT)
    placements = [{"placement": "trending", "count": 5}, {"placement": "also-bought", "count": 20},
                  {"placement": "new", "count": 40}]
    for node in NODES:
        page = node.RecommendPage(placements=placements, seeds=["C0"], cart=["C1"])
        skus = [sku for answer in page.placements for sku in ids(answer)]
        assert ids(page.placements[0]) == ids(node.Recommend(placement="trending", count=5, cart=["C1"]))
        assert len(skus) == len(set(skus)) == 43 and len(set(skus) & set(SHIRTS)) == 1, skus
        assert len(node.ExplainAnswer(answer_id=page.placements[1].answer_id).items) == 20
    page = FIRST.RecommendPage(placements=placements, separate_variants=True)
    assert sum(len(answer.items) for answer in page.placements) == 48
    page = FIRST.RecommendPage(placements=placements, content_slots=["hero"])
    assert not {sku for answer in page.placements for sku in ids(answer)} & set(SHIRTS)


def hero(**fields):
    return THIRD.RecommendPage(content_slots=["hero"], **fields).content[0]


def content_follows_the_shopper_the_context_and_the_stock():
    kiosk = {"context": {"device": "kiosk"}}
    assert (hero().name, hero().url, hero().consent_used) == ("shirt", "/shirt", [])
    assert (hero(customer_id="ann").title, hero(customer_id="ann").consent_used) == ("Welcome back", ["personalization"])
    assert hero(customer_id="ann", no_personalization=True).name == "shirt"
    assert hero(customer_id="ann", **kiosk).name == "wine"  # sold out, but it needs no stock
    assert hero(customer_id="kid", **kiosk).name == "shirt"
    assert hero(stock={"min_quantity": 10}).name == "default"
    FIRST.SetStock(sku_id="SHIRT-A", location_id="a", on_hand=0)
    assert hero().name == hero(stock={"mode": "STOCK_MODE_NONE"}).name == "default"


def content_features_only_what_a_placement_could_show():
    def slot(name, *skus):
        return {"name": name, "content": [{"name": sku.lower(), "featured_sku_id": sku} for sku in skus]}

    def featured(**fields):
        return [each.featured_sku_id for each in THIRD.RecommendPage(content_slots=["top", "low"], **fields).content]

    FIRST.ApplyMerchandising(spec={
        "content_slots": [slot("top", "NO-SUCH", "SHIRT-A", "C1"), slot("low", "SHIRT-A", "SHIRT-B", "C1", "C2")],
        "rules": [{"name": "c", "cap": {"impressions": 2, "window": {"seconds": 600}}}]})
    assert featured() == ["SHIRT-A", "C1"]
    assert featured(separate_variants=True) == ["SHIRT-A", "SHIRT-B"]
    assert featured(cart=["SHIRT-C"]) == ["C1", "C2"] and featured(cart=["C1"]) == ["SHIRT-A", "C2"]
    assert featured(cart=["SHIRT-A"], separate_variants=True) == ["C1", "SHIRT-B"]
    for dismissed in "SHIRT-D", "SHIRT":
        record("DISMISS", visitor_id=dismissed, sku_id=dismissed)
        assert featured(visitor_id=dismissed) == featured(visitor_id=dismissed, separate_variants=True) == ["C1", "C2"]
        assert not ids(FIRST.Recommend(placement="trending", visitor_id=dismissed, filter="product_id = SHIRT"))
    for sku in "SHIRT-A", "SHIRT-E":
        assert featured(visitor_id="tired") == ["SHIRT-A", "C1"]
        record("IMPRESSION", visitor_id="tired", sku_id=sku)
    assert featured(visitor_id="tired") == ["C1", "C2"]


def content_is_tested_and_reported_like_a_placement():
    FIRST.ApplyMerchandising(spec={
        "content_slots": [{"name": "hero", "content": [{"name": "bold"}, {"name": "plain"}]}],
        "experiments": [{"name": "look", "start_time": {"seconds": 1}, "placement": "hero", "holdout_percent": 30,
                         "variants": [{"name": "control"}, {"name": "test", "content": ["bold"]}]}]})
    assert hero().name == "plain" and not hero().HasField("experiment")
    seen = {"control": 0, "test": 0, "holdout": 0}
    for number in range(40):
        who = {"visitor_id": f"x{number}"}
        shown = hero(**who)
        variant = shown.experiment.variant
        assert shown.name == {"control": "plain", "test": "bold", "holdout": ""}[variant]
        seen[variant] += 1
        record("STORE_VISIT" if variant == "holdout" else "IMPRESSION", shown.answer_id, **who)
        if variant == "test":
            record("CLICK", shown.answer_id, **who)
            record("PURCHASE", sku_id="C3", quantity=1, price={"currency": "EUR", "units": 2}, **who)
    (row,) = SECOND.GetReport(by_placement=True, exposure="EXPOSURE_GROUPING_BRAND").rows
    assert (row.placement, row.impressions) == ("hero", 40 - seen["holdout"]), row
    assert row.clicks == row.orders == seen["test"] == row.revenue.units / 2, row
    rows = SECOND.GetReport(experiment="look", exposed_only=True).rows
    assert {row.variant: row.customers for row in rows} == seen, rows


def bad_requests_are_refused():
    page = FIRST.RecommendPage
    assert refusal(page) == refusal(page, content_slots=["hero", "hero"]) == "INVALID_ARGUMENT"
    assert refusal(page, placements=[{}] * 21) == refusal(page, placements=[{"cart": ["C1"]}]) == "INVALID_ARGUMENT"
    assert refusal(page, content_slots=["trending"]) == refusal(page, placements=[{"placement": "hero"}]) == "NOT_FOUND"
    assert refusal(page, placements=[{}, {}], stock={"location_ids": ["nowhere"]}) == "NOT_FOUND"


set_up()
for case in (rules_fetch_their_matches_on_every_node, a_shirt_in_five_sizes_is_shown_as_often_as_its_cap,
             a_page_has_no_product_twice, content_follows_the_shopper_the_context_and_the_stock,
             content_features_only_what_a_placement_could_show, content_is_tested_and_reported_like_a_placement,
             bad_requests_are_refused):
    run(case)
