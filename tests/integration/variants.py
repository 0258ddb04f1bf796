# SPDX-License-Identifier: Apache-2.0
"""The cases of variants.sh."""

import os
import time
import uuid

import grpc
from nodes import given, run, until

NODES = given()
SHOPS = NODES[:2]  # the lone node, and one of the cluster's
SIZES = ["XS", "S", "M", "L", "XL"]
DRESSES = ["maxi", "midi", "wrap"]
NOW = int(time.time())


def write(method, **fields):
    for shop in SHOPS:
        getattr(shop, method)(**fields)


def put(sku, **fields):
    write("UpsertSku", sku={"sku_id": sku, **fields})
    write("SetStock", sku_id=sku, location_id="depot", on_hand=50)


def put_sizes(product, **fields):
    for size in SIZES:
        put(f"{product}-{size}", product_id=product, options=[{"name": "Size", "text": size}], **fields)


def record(customer, *skus, kind="PURCHASE", age_s=7200):
    write("RecordEvents", events=[
        {"event_id": uuid.uuid4().hex, "customer_id": customer, "sku_id": sku, "quantity": 1,
         "kind": f"EVENT_KIND_{kind}", "occurred_time": {"seconds": NOW - age_s}} for sku in skus])


def shown(node, **request):
    answer = node.Recommend(**request)
    return [(item.sku_id, item.reasons[0].evidence_count) for item in answer.items] if answer.coverage.fraction == 1 else None


def ask(**request):
    """SKUs with their first reason's count, which all nodes must agree on."""
    found = [shown(node, **request) for node in NODES]
    assert found[0] is not None and all(each == found[0] for each in found), (request, found)
    return found[0]


def ids(**request):
    return [sku for sku, _ in ask(**request)]


def settle():
    """Waits until every node has heard from every shard, through a product that is sold on all of them."""
    product = uuid.uuid4().hex
    skus = [f"{product}-{number}" for number in range(40)]
    for number, sku in enumerate(skus):
        record(f"probe-{number}", sku, kind="VIEW")
    for sku in skus:
        write("UpsertSku", sku={"sku_id": sku, "product_id": product})
    request = {"placement": "trending", "filter": f'product_id = "{product}"', "count": 40, "stock": {"mode": "STOCK_MODE_NONE"}}
    for node in NODES:
        until(lambda node=node: [count for _, count in shown(node, **request) or []] == [40] * 40)


def fill():
    """The events come before the catalogue."""
    write("UpsertLocation", location={"location_id": "depot"})
    write("UpsertLocation", location={"location_id": "store"})
    for number in range(12):
        record(f"belted-{number}", f"jeans-{SIZES[1 + number % 4]}", "belt")
    for number in range(12):
        record(f"plain-{number}", "jeans-" + ["M", "XL", "M", "S"][number % 4])
    record("undecided", "jeans-S", "jeans-M", "jeans-L", "socks")
    for number in range(15):
        record(f"washer-{number}", "soap")
    record("anna", "maxi-L")
    for sku in "belt", "soap", "socks":
        put(sku, name=sku, category_path=["shop"])
    put_sizes("jeans", name="Jeans", category_path=["shop"])
    for dress in DRESSES:
        put_sizes(dress, name=f"{dress} dress", category_path=["shop", "dresses"], brand="tailor")
    for sku in "jeans-XS", "jeans-XL", "soap", "maxi-S":
        write("SetStock", sku_id=sku, location_id="store", on_hand=1)


def any_variant_or_the_product_is_the_same_seed():
    for seed in "jeans-XS", "jeans-M", "jeans":
        assert ask(placement="also-bought", seeds=[seed], count=2) == [("belt", 12), ("socks", 1)], seed
        assert ask(placement="bought-together", cart=[seed], count=1) == [("belt", 12)], seed
        assert ask(placement="session", session_items=[seed], exclude_seen=True, count=1) == [("belt", 12)], seed
    for node in NODES:
        answer = node.Recommend(placement="also-bought", seeds=["jeans-XS"], count=1)
        for each in answer, node.ExplainAnswer(answer_id=answer.answer_id):
            reason = each.items[0].reasons[0]
            assert (reason.related_sku_id, reason.related_product_id) == ("jeans-XS", "jeans")


def a_buyer_of_three_sizes_votes_once():
    assert ask(placement="also-bought", seeds=["socks"], count=1) == [("jeans-M", 1)]
    assert ask(placement="trending", count=3) == [("jeans-M", 25), ("soap", 15), ("belt", 12)]


def listings_and_given_items_rank_by_product():
    assert ids(placement="search", filter="category = shop", count=2) == ["jeans-M", "soap"]
    assert ids(query="shop", count=2) == ["jeans-M", "soap"]
    for node in NODES:
        ranked = node.RankItems(placement="trending", sku_ids=["soap", "jeans-XS", "belt", "jeans-M"]).items
        assert [each.item.sku_id for each in ranked] == ["jeans-M", "jeans-XS", "soap", "belt"]


def separate_variants_counts_by_sku():
    assert ask(placement="trending", separate_variants=True, count=3) == [("soap", 15), ("belt", 12), ("jeans-M", 10)]


def she_gets_other_dresses_in_her_size():
    found = ids(placement="for-you", customer_id="anna", count=6)
    assert sorted(found[:2]) == ["midi-L", "wrap-L"] and all(sku.endswith("-L") for sku in found if "-" in sku), found
    for request in ({"placement": "trending"}, {"placement": "also-bought", "seeds": ["belt"]}, {"query": "jeans"},
                    {"placement": "search", "filter": "category = shop AND NOT category = dresses"}):
        assert ids(**request, customer_id="anna", count=1) == ["jeans-L"], request
        assert ids(**request, customer_id="anna", count=1, no_personalization=True) == ["jeans-M"], request


def stock_the_filter_and_the_query_come_before_her_size():
    anna = {"customer_id": "anna", "count": 1}
    assert ids(placement="trending", stock={"location_ids": ["store"]}, **anna) == ["jeans-XL"]
    assert ids(placement="trending", filter='options.Size != "L"', **anna) == ["jeans-M"]
    assert ids(placement="trending", filter='options.Size = "XS"', **anna) == ["jeans-XS"]
    assert ids(query="jeans xs", **anna) == ["jeans-XS"]
    assert ids(query="jeans", stock={"location_ids": ["store"]}, **anna) == ["jeans-XL"]


def buy_again_keeps_her_variant():
    assert ids(placement="buy-again", customer_id="anna", count=1) == ["maxi-L"]
    for node in NODES:
        items = node.Recommend(placement="buy-again", customer_id="anna", stock={"location_ids": ["store"]}).items
        assert [item.sku_id for item in items] == ["jeans-XL", "soap", "maxi-S", "jeans-XS"]
        assert all(item.reasons[0].fallback for item in items)


def rules_choose_among_the_variants():
    for rule, expected in (({"exclude": True, "items": 'options.Size = "L"'}, "jeans-M"),
                           ({"pin": 1, "items": "product_id = wrap"}, "wrap-L"),
                           ({"pin": 1, "items": "sku_id = jeans-XS"}, "jeans-XS")):
        write("ApplyMerchandising", spec={"rules": [{"name": "only", **rule}]})
        for shop in SHOPS:
            found = [sku for sku, _ in shown(shop, placement="trending", customer_id="anna", count=3)]
            assert found[0] == expected and len({sku.split("-")[0] for sku in found}) == 3, (rule, found)
            acted = shop.Recommend(placement="trending", customer_id="anna", count=3).rules
            assert [each.rule for each in acted] == ["only"], (rule, acted)
    write("ApplyMerchandising", spec={})


def a_view_may_name_a_product_unless_a_sku_has_that_id():
    put_sizes("100")
    record("viewer", "100", kind="VIEW")
    record("sized-viewer", "100-S", kind="VIEW")
    settle()
    assert ask(placement="trending", filter='product_id = "100"', count=1) == [("100-S", 2)]
    assert ids(placement="recently-viewed", customer_id="viewer", count=1) == ["100-S"]
    put("100")
    settle()
    assert ask(placement="trending", filter='product_id = "100"', count=1) == [("100-S", 1)]


def evidence_follows_a_sku_to_another_product():
    for product, counts in ("shorts", [3, 9]), ("jeans", [12, 12]):
        write("UpsertSku", sku={"sku_id": "jeans-XL", "product_id": product}, update_mask={"paths": ["product_id"]})
        settle()
        found = [ask(placement="also-bought", seeds=[seed], count=1)[0] for seed in ("jeans-XL", "jeans-XS")]
        assert found == [("belt", count) for count in counts], found


def a_return_undoes_only_its_own_size():
    record("exchanger", "wrap-S", "wrap-M", "socks-2")
    put("socks-2")
    for sku, kept in ("wrap-S", True), ("wrap-S", True), ("wrap-M", False):
        record("exchanger", sku, kind="RETURN", age_s=3600)
        for node in NODES:
            assert (shown(node, placement="also-bought", seeds=["wrap"], count=1) == [("socks-2", 1)]) == kept


def a_size_in_the_query_beats_the_sizes_that_she_bought():
    record("petite", "maxi-XS", "midi-S")
    assert sorted(ids(query="dress xl", customer_id="petite", count=3)) == ["maxi-XL", "midi-XL", "wrap-XL"]


def a_sorted_page_has_her_size_at_the_listed_price():
    for product, units in ("coat", 30), ("cape", 20), ("vest", 10):
        put_sizes(product, brand="sorted", price={"currency": "EUR", "units": units})
    write("UpsertSku", sku={"sku_id": "cape-L", "price": {"currency": "EUR", "units": 40}}, update_mask={"paths": ["price"]})
    for size in SIZES:
        write("SetStock", sku_id=f"vest-{size}", location_id="depot", on_hand=0)
    record("caped", "cape-S")
    settle()
    request = {"placement": "search", "filter": "brand = sorted", "customer_id": "anna", "sold_out_last": True}
    assert ids(sort="price", **request) == ["cape-S", "coat-L", "vest-L"]
    assert ids(sort="-price", **request) == ["cape-L", "coat-L", "vest-L"]


def buy_again_has_the_size_that_she_kept():
    record("fitter", "midi-M", "midi-L")
    record("fitter", "midi-L", kind="RETURN", age_s=3600)
    request = {"placement": "buy-again", "customer_id": "fitter", "filter": "product_id = midi"}
    found = ids(**request)
    assert found[0] == "midi-M" and "midi-L" not in found, found
    record("fitter", "midi-L", kind="DISMISS", age_s=1800)
    assert ids(**request) == []


def for_you_waits_before_it_repeats_a_dress():
    for number in range(60):
        for days in 30, 20, 10:
            record(f"regular-{number}", "coat-M", age_s=days * 86400)
    settle()
    assert ids(placement="for-you", customer_id="regular-0", count=1) == ["coat-M"]
    assert ids(placement="for-you", customer_id="anna", count=1) in (["midi-L"], ["wrap-L"])


def likely_buyers_follow_the_product():
    put_sizes("skis")
    put("wax")
    for number in range(4):
        record(f"skier-{number}", f"skis-{SIZES[1 + number]}", "wax")
    record("waxer", "wax")
    record("dreamer", "skis", kind="VIEW")
    for customer in "waxer", "dreamer":
        write("UpsertCustomer", customer={"customer_id": customer, "consent": {"marketing_granted": True}})
    settle()
    for shop in SHOPS:
        found = shop.FindLikelyBuyers(sku_id="skis-XS").buyers
        assert [(each.customer_id, each.related_sku_id) for each in found] == [("dreamer", ""), ("waxer", "wax")], found


def erasure_and_consent_act_at_once():
    """The histories are long enough for a cached neighbour list."""
    put_sizes("coat")
    put("scarf")
    for number in range(10):
        record(f"warm-{number}", f"coat-{SIZES[number % 5]}", "scarf", *(f"gone-{number}-{each}" for each in range(150)))
    settle()
    request = {"placement": "also-bought", "seeds": ["coat"], "count": 1}
    assert ask(**request) == [("scarf", 10)]
    write("EraseCustomer", customer_id="warm-0")
    assert ask(**request) == [("scarf", 9)]
    write("UpsertCustomer", customer={"customer_id": "warm-1", "consent": {"evidence_withdrawn": True, "personalization_withdrawn": True}})
    assert ask(**request) == [("scarf", 8)]
    assert ids(placement="trending", customer_id="warm-1", count=1) == ["jeans-M"]


def serves(node):
    try:
        return shown(node, placement="similar", seeds=["soap"]) is not None
    except grpc.RpcError:
        return False


READS = (any_variant_or_the_product_is_the_same_seed, a_buyer_of_three_sizes_votes_once,
         listings_and_given_items_rank_by_product, separate_variants_counts_by_sku,
         she_gets_other_dresses_in_her_size, stock_the_filter_and_the_query_come_before_her_size,
         buy_again_keeps_her_variant)
until(lambda: all(map(serves, NODES)))
if os.environ["SOUK_STEP"] == "fill":
    fill()
    settle()
    for case in (*READS, rules_choose_among_the_variants, a_view_may_name_a_product_unless_a_sku_has_that_id,
                 evidence_follows_a_sku_to_another_product, a_return_undoes_only_its_own_size,
                 erasure_and_consent_act_at_once, likely_buyers_follow_the_product):
        run(case)
else:
    settle()
    for case in READS:
        case()
    print("ok - the results are the same after", os.environ["SOUK_STEP"])
if os.environ["SOUK_STEP"] == "restarts":  # these change the results above
    for case in (a_size_in_the_query_beats_the_sizes_that_she_bought, a_sorted_page_has_her_size_at_the_listed_price,
                 buy_again_has_the_size_that_she_kept, for_you_waits_before_it_repeats_a_dress):
        run(case)
