# SPDX-License-Identifier: Apache-2.0
"""The result and category pages of search.sh, against a model of the catalogue."""
import collections
import random

from buyers import split
from nodes import given, lines, refusal, run, until
from prices import Cluster, apply, hold, quote
from search import buy, load, shown, sku

FACETS = ["brand", "category", "options.size", "attributes.pockets"]
WEAR = "category = Wear"


def catalogue():
    """More products than evidence reorders, half of them with variants."""
    chance = random.Random(1)
    for n in range(1300):
        shared = {"brand": chance.choice(["", "north", "south", "west"]),
                  "category_path": ["Wear", chance.choice(["Coats", "Hats", "Wear"])],
                  "product_id": f"W{n}" if n % 2 else ""}
        name = chance.choice(["Wool parka", "Parka", "Wool beanie", "Hood for parka"])
        for size in "SML" if n % 2 else "M":
            yield sku(f"W{n}{size}", name, 2 * chance.randint(1, 99), options=[{"name": "size", "text": size}],
                      attributes=[{"name": "pockets", "number": chance.randrange(3)}], **shared)


SKUS = list(catalogue())


def product(each):
    return each["product_id"] or each["sku_id"]


def price(each):
    return each["price"]["units"]


def paid(item):
    return (item.offer.offered_price if item.HasField("offer") else item.price).units


def pages(node, count=200, **fields):
    items = []
    while page := node.Recommend(count=count, offset=len(items), **fields).items:
        items += page
    assert [item.rank for item in items] == list(range(1, len(items) + 1))
    return items


def expect(node, matches, **fields):
    """Checks the total, the facets and all pages. Returns the items."""
    wanted = [each for each in SKUS if matches(each)]
    answer = node.Recommend(facets=FACETS, **fields)
    assert answer.total == len({product(each) for each in wanted}) and not answer.approximate, (fields, answer.total)
    assert [facet.field for facet in answer.facets] == FACETS
    for index, facet in enumerate(answer.facets):
        pairs = {(value, product(each)) for each in wanted
                 for value in ([each["brand"]], each["category_path"], [each["options"][0]["text"]],
                               [str(each["attributes"][0]["number"])])[index] if value}
        counts = sorted(collections.Counter(value for value, _ in pairs).items(), key=lambda pair: (-pair[1], pair[0]))
        assert [(each.value, each.count) for each in facet.values] == counts, (fields, facet)
    items = pages(node, **fields)
    assert len({item.product_id or item.sku_id for item in items}) == len(items) == answer.total, fields
    assert {item.sku_id for item in items} <= {each["sku_id"] for each in wanted}
    return items


def pages_have_each_product_once(cluster):
    node = cluster.nodes[1]
    buy(cluster, "eve", "W701L")
    items = expect(node, lambda _: True, filter=WEAR, customer_id="eve")
    assert items[0].sku_id == "W701L"
    assert shown(node, filter=WEAR, customer_id="eve", offset=995, count=9) == [i.sku_id for i in items[995:1004]]
    expect(node, lambda each: product(each) != "W701", filter=WEAR, customer_id="eve", exclude_purchased=True)
    expect(node, lambda each: "arka" in each["name"] and price(each) < 50, query="parka", filter="price < 50")
    expect(node, lambda each: each["name"] == "Wool parka" and each["attributes"][0]["number"] > 0,
           query="wool praka", filter="attributes.pockets > 0")
    expect(node, lambda _: False, filter="category = None")
    assert node.Recommend(placement="search", filter=WEAR, separate_variants=True).total == len(SKUS)
    request = {"filter": WEAR, "offset": 30, "count": 5, "sort": "price", "facets": FACETS}
    stream = node.BatchRecommend()
    batched = stream.ask(requests=[request] * 3).results[2].answer
    stream.outgoing.put(None)
    for answer in batched, node.RecommendPage(placements=[request]).placements[0]:
        assert [item.sku_id for item in answer.items] == shown(node, **request) and answer.total == len(items)
    for placement in "search", "new":
        item = node.Recommend(placement=placement, filter="sku_id = W1S", attributes=["pockets", "none"]).items[0]
        assert (item.product_id, [each.name for each in item.attributes]) == ("W1", ["pockets"])
    for bad in ({"sort": "cost"}, {"offset": 10001}, {"facets": ["name"]}, {"facets": ["brand"] * 11},
                {"attributes": [""]}, {"placement": "trending", "sort": "price"}):
        assert refusal(node.Recommend, **bad) == "INVALID_ARGUMENT", bad


def facets_follow_changes_of_the_catalogue(cluster):
    node = cluster.nodes[0]
    for brand in "east", "", "west":
        SKUS[0]["brand"] = brand
        cluster.UpsertSku(sku=SKUS[0])
        expect(node, lambda each: price(each) == price(SKUS[0]), filter=f"{WEAR} AND price = {price(SKUS[0])}")
    for first in range(0, 40, 10):  # more fields than a shard remembers
        assert not any(each.values for each in node.Recommend(facets=[f"f{first + n}" for n in range(10)]).facets)


def rules_hold_on_every_page(cluster):
    node = cluster.nodes[2]
    first = shown(node, query="beanie", filter="brand = west AND options.size = M")[0]
    apply(cluster, rules=[{"name": "x", "items": "brand = north AND price > 20", "exclude": True},
                          {"name": "b", "items": "price = 8", "boost": 3},
                          {"name": "d", "items": "brand = south", "bury": 4},
                          {"name": "p", "items": f"sku_id = {first}", "pin": 35}])
    items = expect(node, lambda each: "beanie" in each["name"] and not (each["brand"] == "north" and price(each) > 20),
                   query="beanie", count=30)
    assert items[34].sku_id == first
    prices = [paid(item) for item in pages(node, query="beanie", sort="price")]
    assert prices == sorted(prices)
    apply(cluster)


def the_offered_price_filters_and_sorts(cluster):
    def offered(each):
        if each["brand"] in halved:
            return price(each) // 2
        return price(each) - (each["options"][0]["text"] == "L")

    node = cluster.nodes[0]
    apply(cluster, promotions=[
        {"name": "north", "percent": "50", "items": "brand = north"},
        {"name": "once", "percent": "50", "items": "brand = south", "limit_total": 1},
        {"name": "large", "amount": "1", "currency": "EUR", "items": "options.size = L"},
        {"name": "code", "percent": "90", "codes": ["SECRET"]},
        {"name": "app", "percent": "90", "when": "context.device = app"}])
    south = [next(each["sku_id"] for each in SKUS if each["brand"] == "south")]
    for halved in ["north", "south"], ["north"]:
        for sort in "price", "-price":
            best = {product(each): offered(each) for each in sorted(SKUS, key=offered, reverse=sort == "price")
                    if 10 <= offered(each) < 40}
            items = expect(node, lambda each: 10 <= offered(each) < 40, sort=sort,
                           filter=f"{WEAR} AND offered_price >= 10 AND offered_price < 40")
            assert [paid(item) for item in items] == sorted(best.values(), reverse=sort == "-price")
        if "south" in halved:
            hold(cluster, south, quote(cluster, south).quote_token)
    items = node.Recommend(placement="trending", filter="offered_price < 60 AND price > 60").items
    assert len(items) == 20 and all(paid(item) < 60 < item.price.units for item in items)
    apply(cluster)


def totals_follow_live_stock_and_the_parts_of_kits(cluster):
    def total(**stock):
        answer = cluster.Recommend(filter="brand = camp", facets=["brand"], stock=stock)
        assert answer.total == len(answer.items) == sum(each.count for each in answer.facets[0].values)
        return answer.total

    cluster.UpsertSku(sku={"sku_id": "PEG", "brand": "camp"})
    cluster.UpsertSku(sku={"sku_id": "TENT", "brand": "camp", "kit": {"parts": [{"sku_id": "PEG", "quantity": 2}]}})
    cluster.SetStock(sku_id="PEG", location_id="a", on_hand=2)
    assert (total(), total(min_quantity=2), total(min_quantity=3)) == (2, 1, 0)
    for left in 1, 0:
        cluster.CreateHold(lines=lines(["PEG"]))
        assert (total(), total(mode="STOCK_MODE_NONE")) == (left, 2)


def counts(facet):
    return {each.value: each.count for each in facet.values}


def one_request_has_the_facets_of_a_category_page(cluster):
    terms = {"brand": "(brand = north OR brand = west)", "options.size": "options.size = L", "price": "offered_price < 50"}
    answer = cluster.Recommend(filter=f"({WEAR} AND {' AND '.join(terms.values())})", facets=[*terms, "category.next"],
                               multi_select=True)
    for field, facet in zip(terms, answer.facets, strict=False):
        others = " AND ".join([WEAR, *(term for name, term in terms.items() if name != field)])
        assert facet == cluster.Recommend(filter=others, facets=[field]).facets[0], field
    wanted = [each for each in SKUS if each["brand"] in ("north", "west") and each["sku_id"].endswith("L")]
    assert [(each.min.units, each.max.units, each.max.currency) for each in answer.facets[2].ranges] == [
        (min(map(price, wanted)), max(map(price, wanted)), "EUR")]
    assert counts(answer.facets[3]) == collections.Counter(
        " > ".join(each["category_path"]) for each in wanted if price(each) < 50)
    assert answer.total == sum(counts(answer.facets[3]).values()) and "south" in counts(answer.facets[0])
    top = counts(cluster.Recommend(facets=["category.next"]).facets[0])
    assert top["Wear"] == 1300 and not any(" > " in value for value in top), top
    assert not cluster.Recommend(filter='category = "Wear > Hats"', facets=["category.next"]).facets[0].values


def other_parts_of_a_page_change_no_count(cluster):
    request = {"filter": WEAR, "facets": FACETS}
    first, listing = cluster.RecommendPage(placements=[{"placement": "trending", "filter": WEAR}, request]).placements
    alone = cluster.Recommend(**request)
    assert (listing.total, listing.facets) == (alone.total, alone.facets)
    assert not {item.sku_id[:-1] for item in first.items} & {item.sku_id[:-1] for item in listing.items}


def weak_matches_follow_on_sorted_pages(cluster):
    def described(text):
        return [{"name": "description", "text": text}]

    load(cluster, "yoga", [
        sku("CUFF", "Yoga cuff", 1, attributes=described("A matte finish")),
        sku("STRAP", "Strap", 2, attributes=described("Carries a yoga mat")), sku("FLASK", "Matte yoga flask", 3),
        sku("THIN", "Thin yoga mats", 20, release_time={"seconds": 2000}),
        sku("THICK", "Thick yoga mat", 30, release_time={"seconds": 1000})])
    for sort, mats in ("price", ["THIN", "THICK"]), ("-price", ["THICK", "THIN"]), ("newest", ["THIN", "THICK"]):
        assert shown(cluster, query="yoga mat", sort=sort, all_words=True) == [*mats, "FLASK", "STRAP", "CUFF"], sort


def a_rule_can_test_the_query(cluster):
    rule = {"name": "q", "when": 'context.query:"YOGA Mat"', "items": "sku_id = STRAP", "pin": 1}
    apply(cluster, rules=[rule])
    assert [shown(cluster, query=query)[0] == "STRAP" for query in (" Yóga  mats", "yoga")] == [True, False]
    apply(cluster)
    offer = {"name": "s", "when": "context.query = a", "percent": "5"}
    assert refusal(cluster.nodes[0].ApplyMerchandising, spec={"promotions": [offer]}) == "INVALID_ARGUMENT"


def sold_out_products_come_last_on_request(cluster):
    """Of the even boots only size S is left. The others sold best, and the shopper wears L."""
    load(cluster, "boots", [sku(f"B{n}{size}", "Boot", 1 + n, brand="boots", product_id=f"B{n}", tracking="SKU_TRACKING_TRACKED",
                                options=[{"name": "size", "text": size}]) for n in range(60) for size in "SL"])
    cluster.UpsertSku(sku={"sku_id": "PAIR", "name": "Boot", "brand": "boots", "kit": {"parts": [{"sku_id": "B1S", "quantity": 2}]}})
    for n in range(0, 60, 2):
        cluster.SetStock(sku_id=f"B{n}S", location_id="a", on_hand=1)
        buy(cluster, "walker", f"B{n + 1}L", "PAIR")
    for rules in [], [{"name": "b", "items": "price < 20", "bury": 100}, {"name": "p", "items": "product_id = B3", "pin": 1}]:
        apply(cluster, rules=rules)
        for fields in {}, {"query": "boot"}, {"sort": "price"}, {"stock": {"mode": "STOCK_MODE_NONE"}}:
            items = pages(cluster, count=12, filter="brand = boots", sold_out_last=True, customer_id="walker", **fields)
            assert [item.stock.available for item in items] == [1] * 30 + [0] * 31, (rules, fields)
            assert len({item.product_id for item in items}) == 61
    apply(cluster)


def the_next_volume_of_a_series_is_among_her_ten(cluster):
    def volume(number, **fields):
        blurb = " ".join(f"{letter * 3}{'xyz'[number]}o" for letter in "bcdfghjklmnp")
        return sku(f"VOL{number}", "Ember saga", attributes=[{"name": "description", "text": blurb}], **fields)

    load(cluster, "books", [volume(0), volume(1), volume(2, release_time=None)])
    for reader in range(10):
        buy(cluster, f"reader{reader}", "VOL0", "VOL1", *(f"W{n}M" for n in range(30)))
    buy(cluster, "fan", "VOL0", "VOL1", "W0M", "W2M")
    buy(cluster, "dabbler", "VOL0", "W0M", "W2M")
    buy(cluster, "busy", "VOL0", "VOL1")
    buy(cluster, "busy", *(f"W{n}M" for n in range(15)))
    assert ["VOL2" in shown(cluster, placement="for-you", customer_id=who, count=10) for who in ("fan", "dabbler", "busy")] == [True, False, True]


def pages_are_the_same_after_a_split(cluster):
    def read():
        answers = [cluster.Recommend(facets=FACETS, **each) for each in (
            {"query": "wool hood", "offset": 300}, {"filter": WEAR, "offset": 1100}, {"sort": "price", "offset": 40})]
        return [([item.sku_id for item in each.items], each.total, list(each.facets)) for each in answers]

    before = read()
    split(cluster.nodes[0], 2)
    until(lambda: read() == before)


if __name__ == "__main__":
    everybody = Cluster(given())
    everybody.UpsertLocation(location={"location_id": "a"})
    load(everybody, "wear", [*SKUS, sku("S0", "Quoted by apply")])
    run(pages_have_each_product_once, everybody)
    run(facets_follow_changes_of_the_catalogue, everybody)
    run(rules_hold_on_every_page, everybody)
    run(the_offered_price_filters_and_sorts, everybody)
    run(totals_follow_live_stock_and_the_parts_of_kits, everybody)
    run(one_request_has_the_facets_of_a_category_page, everybody)
    run(other_parts_of_a_page_change_no_count, everybody)
    run(weak_matches_follow_on_sorted_pages, everybody)
    run(a_rule_can_test_the_query, everybody)
    run(sold_out_products_come_last_on_request, everybody)
    run(the_next_volume_of_a_series_is_among_her_ten, everybody)
    run(pages_are_the_same_after_a_split, everybody)
