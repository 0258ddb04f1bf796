# SPDX-License-Identifier: Apache-2.0
"""The cases of eligibility.sh."""

import concurrent.futures
import time

import grpc
from nodes import given, run, until

REMOTE, LONE = NODES = given()
NOW = int(time.time())
PLACEMENTS = (
    "for-you session also-bought bought-together similar buy-again trending recently-viewed"
)
SELLERS = [f"seller-{number}" for number in range(1200)]  # six buyers each
PLAIN = [f"plain-{number}" for number in range(4300)]  # more than one probe returns
TEAS = [f"tea-{number}" for number in range(40)]
SIZES = ["XS", "S", "M", "L", "XL"]
CLOTHES = ["shirt", "coat", "dress"]  # in the order of their popularity
GTIN = "4006381333931"
COSTLY = " OR ".join(f"name:z{number}" for number in range(130))


def text(name, value):
    return {"name": name, "text": value}


def catalogue():
    """The teas come first, so that they are the oldest."""
    for number, sku in enumerate(TEAS):
        yield {
            "sku_id": sku,
            "name": f"Loose tea {number}",
            "brand": f"estate-{number % 8}",
            "category_path": ["tea"],
            "price": {"currency": "EUR", "units": 3},
            "attributes": [text("glaze", "blue")] if number == 30 else [],
        }
    for product in CLOTHES:
        for size in SIZES:
            yield {
                "sku_id": f"{product}-{size}",
                "product_id": product,
                "brand": "tailor",
                "category_path": ["clothes"],
                "options": [text("size", size)],
            }
    for number, sku in enumerate(SELLERS):
        yield {
            "sku_id": sku,
            "name": "Mug",
            "brand": "acme",
            "category_path": ["mugs"],
            "attributes": [text("glaze", "blue")],
        }
    for sku in PLAIN:
        yield {"sku_id": sku, "name": "Plate", "brand": "acme", "category_path": ["plain"]}


def baskets():
    for first in range(0, len(SELLERS), 50):
        for buyer in range(6):
            yield f"mugs-{first}-{buyer}", SELLERS[first : first + 50]
    for buyer in range(5):
        yield f"tea-{buyer}", ["tea-7"]
    for buyer in range(2):
        yield f"plain-{buyer}", ["plain-4000"]
    for rank, product in enumerate(CLOTHES):
        for buyer in range(30 - 10 * rank):
            yield f"{product}-{buyer}", [f"{product}-{size}" for size in SIZES]


def event(customer, sku, kind="PURCHASE"):
    return {
        "event_id": f"{customer}/{sku}/{kind}",
        "customer_id": customer,
        "sku_id": sku,
        "quantity": 1,
        "kind": f"EVENT_KIND_{kind}",
        "occurred_time": {"seconds": NOW - 7200},
    }


def fill(node):
    node.UpsertLocation(location={"location_id": "depot", "channels": ["web"]})
    node.UpsertLocation(location={"location_id": "kiosk", "channels": ["till"]})
    skus = list(catalogue())
    rows = [{"sku": sku} for sku in skus]
    rows += [
        {"stock": {"sku_id": sku["sku_id"], "location_id": "depot", "on_hand": 5}} for sku in skus
    ]
    rows += [{"stock": {"sku_id": sku, "location_id": "kiosk", "on_hand": 9}} for sku in TEAS]
    rows += [{"event": event(buyer, sku)} for buyer, basket in baskets() for sku in basket]
    stream = node.ImportRows()
    stream.ask("opened", open={"import_id": "shop"})
    for first in range(0, len(rows), 1000):
        batch = [
            dict(line=first + at + 1, **row) for at, row in enumerate(rows[first : first + 1000])
        ]
        assert not stream.ask("ack", batch={"rows": batch}).failures
    stream.outgoing.put(None)
    node.UpsertSku(
        sku={"sku_id": "seller-0", "gtins": [GTIN], "aliases": ["OLD-MUG"]},
        update_mask={"paths": ["gtins", "aliases"]},
    )


def items(node, **request):
    answer = node.Recommend(**request)
    assert answer.coverage.fraction == 1, (request, answer.coverage)
    for item in answer.items:
        item.stock.ClearField("stamp")
    scores = [item.score for item in answer.items]
    assert scores == sorted(scores, reverse=True), request
    return list(answer.items)


def ask(**request):
    """The items, which must be the same on one shard and on four."""
    found, expected = items(REMOTE, **request), items(LONE, **request)
    assert found == expected, (request, [i.sku_id for i in found], [i.sku_id for i in expected])
    return found


def ids(**request):
    return [item.sku_id for item in ask(**request)]


def products(skus):
    return [sku.split("-")[0] for sku in skus]


TEAS_ALONE = [
    {"filter": 'category = "tea"'},
    {"filter": 'name:"tea"'},
    {"filter": "price < 4"},
    {"filter": 'sku_id:"tea"'},  # no index helps
    {"stock": {"location_ids": ["kiosk"]}},
    {"stock": {"channel": "till"}},
    {"stock": {"min_quantity": 6}},
]


def the_answer_is_full_whatever_narrows_it():
    about = {"customer_id": "mugs-0-0", "seeds": ["seller-1"]}
    for placement in PLACEMENTS.split():
        for narrowing in TEAS_ALONE:
            found = ids(placement=placement, count=30, **about, **narrowing)
            assert len(set(found) & set(TEAS)) == 30, (placement, narrowing, found)
    assert sorted(ids(placement="for-you", count=200, **about, **TEAS_ALONE[0])) == sorted(TEAS)
    diverse = ids(placement="trending", diversity={"attribute": "brand", "group_items_max": 1})
    assert sorted(products(diverse)) == ["seller", "shirt", *["tea"] * 8], diverse


def popularity_does_not_end_at_the_thousand_best_sellers():
    for placement in "trending", "for-you":
        for narrowing in TEAS_ALONE:
            first = ask(placement=placement, **narrowing)[0]
            assert (first.sku_id, first.reasons[0].evidence_count) == ("tea-7", 5), narrowing
    for node in NODES:
        first = node.RankItems(placement="trending", sku_ids=TEAS).items[0].item
        assert (first.sku_id, first.reasons[0].evidence_count) == ("tea-7", 5)
    found = ask(placement="trending", filter="category = plain")
    assert (found[0].sku_id, found[0].reasons[0].evidence_count) == ("plain-4000", 2)
    assert len(found) == 20


def similar_and_new_items_are_found_behind_a_thousand_others():
    for narrowing in TEAS_ALONE:
        first = ask(placement="similar", seeds=["seller-1"], **narrowing)[0]
        assert (first.sku_id, first.reasons[0].related_sku_id) == ("tea-30", "seller-1")
        assert not first.reasons[0].fallback
        for node in NODES:
            found = items(node, placement="new", **narrowing)
            assert len(found) == 20 and not any(item.reasons[0].fallback for item in found)


def a_filter_that_matches_nothing_is_answered_completely():
    for nothing in 'brand = "zz"', COSTLY:
        assert ids(placement="for-you", customer_id="mugs-0-0", filter=nothing) == []


def concurrent_scans_take_turns_and_all_finish():
    request = {"placement": "trending", "filter": COSTLY + ' OR name:"tea 39"'}
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        answers = list(pool.map(lambda _: items(LONE, **request), range(8)))
    assert [[item.sku_id for item in found] for found in answers] == [["tea-39"]] * 8


def a_short_answer_says_that_the_budget_ran_out():
    for milliseconds in 1, 2, 4, 8:
        answer = LONE.Recommend(
            placement="trending",
            filter=COSTLY + ' OR name:"tea"',
            count=40,
            budget={"soft": {"nanos": milliseconds * 1_000_000}},
        )
        assert len(answer.items) == 40 or answer.coverage.fraction < 1


def distinct_products_come_first_and_variants_fill_up():
    assert products(ids(placement="trending", count=4)) == [*CLOTHES, "seller"]
    clothes = {"placement": "trending", "filter": "category = clothes", "count": 8}
    assert products(ids(**clothes)) == [*CLOTHES, *["shirt"] * 4, "coat"]
    assert products(ids(**clothes, separate_variants=True)) == ["shirt"] * 5 + ["coat"] * 3
    assert len(ids(placement="trending", filter="product_id = dress")) == 5


def exclusions_apply_to_the_product():
    similar = {"placement": "similar", "seeds": ["shirt-M"]}
    found = ids(**similar)
    assert sorted(found[:2]) == ["coat-M", "dress-M"] and "shirt" not in products(found), found
    assert products(ids(**similar, separate_variants=True))[0] == "shirt"
    assert "shirt" not in products(ids(placement="trending", cart=["shirt-S"]))
    # With nothing else to show, only the request's own exclusions hold.
    assert len(ids(**similar, filter="product_id = shirt")) == 5
    assert ids(**similar, filter="product_id = shirt", cart=["shirt-S"]) == []


def a_dismissal_applies_to_the_product():
    for node in NODES:
        node.RecordEvents(events=[event("picky", "shirt-L", "DISMISS")])
    for separate in False, True:
        found = ids(placement="trending", customer_id="picky", separate_variants=separate)
        assert found[0].startswith("coat") and "shirt" not in products(found), found


def options_work_in_filters_and_diversity():
    assert ids(placement="trending", filter='options.size = "L"') == [f"{p}-L" for p in CLOTHES]
    found = ids(
        placement="trending",
        filter="options.size:*",
        separate_variants=True,
        diversity={"attribute": "options.size", "group_items_max": 2},
    )
    assert sorted(sku.split("-")[1] for sku in found) == sorted(SIZES * 2)


def a_cart_alone_is_the_seeds():
    for actor in {}, {"customer_id": "tea-0"}:
        found = ask(placement="bought-together", cart=["seller-60", "seller-61"], **actor)
        assert {item.sku_id for item in found} <= set(SELLERS[50:100]) - {"seller-60", "seller-61"}
        assert found[0].reasons[0].related_sku_id == "seller-60"


def aliases_and_gtins_name_their_sku():
    for field, placement in (
        ("seeds", "also-bought"),
        ("cart", "bought-together"),
        ("session_items", "session"),
    ):
        expected = ask(placement=placement, **{field: ["seller-0"]})
        assert not expected[0].reasons[0].fallback
        for name in "OLD-MUG", GTIN, "0" + GTIN:
            assert ask(placement=placement, **{field: [name]}) == expected, (field, name)


def a_channel_that_no_location_serves_is_named():
    for call, fields in (REMOTE.Recommend, {}), (LONE.RankItems, {"sku_ids": TEAS}):
        try:
            call(placement="trending", stock={"channel": "wbe"}, **fields)
        except grpc.RpcError as error:
            assert error.code().name == "NOT_FOUND"
            assert "no location serves the channel 'wbe'" in error.details()
        else:
            raise AssertionError("the channel was accepted")


def stock_and_erasure_act_at_once():
    teas = {"placement": "trending", "stock": {"location_ids": ["kiosk"]}, "count": 50}
    for node in NODES:
        node.EraseCustomer(customer_id="tea-4")
        node.SetStock(sku_id="tea-3", location_id="kiosk", on_hand=0)
        node.SetStock(sku_id="plain-3", location_id="kiosk", on_hand=1)
    found = ask(**teas)
    assert (found[0].sku_id, found[0].reasons[0].evidence_count) == ("tea-7", 4)
    assert {item.sku_id for item in found} == {*TEAS, "plain-3"} - {"tea-3"}


def a_seed_with_only_common_attributes_still_has_similar_items():
    """Its neighbour list is empty, because a list reaches fewer SKUs than a live search."""
    for item in ask(placement="for-you", customer_id="newcomer", seeds=["plain-1"]):
        assert item.sku_id in PLAIN, item


def caught_up():
    answer = REMOTE.Recommend(placement="trending", filter="product_id = dress")
    return answer.coverage.fraction == 1 and answer.items[0].reasons[0].evidence_count == 10


with concurrent.futures.ThreadPoolExecutor() as fillers:
    list(fillers.map(fill, NODES))
until(caught_up)
run(the_answer_is_full_whatever_narrows_it)
run(popularity_does_not_end_at_the_thousand_best_sellers)
run(similar_and_new_items_are_found_behind_a_thousand_others)
run(a_filter_that_matches_nothing_is_answered_completely)
run(concurrent_scans_take_turns_and_all_finish)
run(a_short_answer_says_that_the_budget_ran_out)
run(distinct_products_come_first_and_variants_fill_up)
run(exclusions_apply_to_the_product)
run(a_dismissal_applies_to_the_product)
run(options_work_in_filters_and_diversity)
run(a_cart_alone_is_the_seeds)
run(aliases_and_gtins_name_their_sku)
run(a_channel_that_no_location_serves_is_named)
run(stock_and_erasure_act_at_once)
run(a_seed_with_only_common_attributes_still_has_similar_items)
