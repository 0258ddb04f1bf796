# SPDX-License-Identifier: Apache-2.0
"""The cases of search.sh."""
import time

from buyers import split
from nodes import given, purchases, refusal, run, until
from prices import Cluster

DAY_S = 86400
OLD = {"seconds": int(time.time()) - 400 * DAY_S}
BUY_AGAIN, NEW, SIMILAR_WORDS, MATCHES_QUERY = 5, 9, 16, 17
BAGS = 1500  # more than are ranked at once
UNTRACKED = {"tracking": "SKU_TRACKING_UNTRACKED"}


def sku(sku_id, name, price=5, **fields):
    return {"sku_id": sku_id, "name": name, "price": {"currency": "EUR", "units": price}, "release_time": OLD,
            **UNTRACKED, **fields}


def shown(node, **fields):
    answer = node.Recommend(**fields)
    assert answer.coverage.fraction == 1, answer.coverage
    return [item.sku_id for item in answer.items]


def listed(node, token="", **fields):
    found = []
    while True:
        page = node.ListSkus(page_token=token, **fields)
        found += [each.sku_id for each in page.skus]
        if not (token := page.next_page_token):
            return sorted(found)


def buy(cluster, customer, *skus):
    cluster.RecordEvents(events=purchases(customer, skus))


def load(cluster, source, skus):
    stream = cluster.nodes[0].StreamCatalog()
    stream.ask("opened", open={"source_id": source})
    for first in range(0, len(skus), 500):
        updates = [{"sku": each} for each in skus[first:first + 500]]
        assert stream.ask("ack", batch={"first_sequence": first + 1, "updates": updates}).applied == len(updates)
    stream.outgoing.put(None)


def fill(cluster):
    about = [{"name": "about", "text": "A stand for cakes"}]
    skus = [sku("TIER3", "REGENCY CAKESTAND 3 TIER", 12), sku("PLAIN", "Plain white cakestand"),
            sku("CUP", "REGENCY TEACUP AND SAUCER"), sku("DOME", "Glass dome", attributes=about),
            sku("GONE", "Cakestand", tracking="SKU_TRACKING_TRACKED"),
            sku("DRAFT", "Cakestand", state="SKU_STATE_DRAFT"), sku("HOUSE", "Haus"), sku("BOWL", "緑茶碗"),
            *(sku(f"SHIRT-{size}", f"Linen shirt {size}", product_id="SHIRT") for size in "SML"),
            sku("TOWEL", "Long striped linen towel"), sku("ODD", "Very odd little jumbo carrier bags", 99),
            *(sku(f"BAG{n}", "Jumbo bag", brand=f"b{n % 3}") for n in range(BAGS))]
    load(cluster, "erp", skus)
    for number in range(5):
        buy(cluster, f"c{number}", "BAG7")
    buy(cluster, "ann", "PLAIN", "ODD")
    buy(cluster, "ben", "TIER3")
    buy(cluster, "cleo", "TIER3")


def a_search_shows_only_matches_in_stock(cluster):
    for node in cluster.nodes:
        until(lambda node=node: shown(node, query="cakest") == ["TIER3", "PLAIN"])
        assert shown(node, query="cake") == ["TIER3", "PLAIN", "DOME"]
        assert shown(node, query="cake ") == ["DOME"]
        assert shown(node, query="regency CAKESTANDS", all_words=True) == ["TIER3"]
        assert shown(node, query="cakestand", filter="price < 10") == ["PLAIN"]
        assert "GONE" in shown(node, query="cakestand", stock={"mode": "STOCK_MODE_NONE"})
        assert shown(node, query="unicorn") == shown(node, query="!") == []
        assert shown(node, query="茶") == ["BOWL"]
        assert shown(node, query="Häusern") == [] and shown(node, query="Häusern", query_language="de") == ["HOUSE"]
        assert sorted(shown(node, query="cakestand", placement="trending")) == ["PLAIN", "TIER3"]
        assert shown(node, query="linen", count=2)[1] == "TOWEL"
        assert listed(node, query="cakestand") == ["DRAFT", "GONE", "PLAIN", "TIER3"]
        assert listed(node, filter="price > 10") == ["ODD", "TIER3"]
    node = cluster.nodes[0]
    for bad in {"placement": "search"}, {"query": "a " * 33}, {"query": "a", "query_language": "elvish"}:
        assert refusal(node.Recommend, **bad) == "INVALID_ARGUMENT"
    assert refusal(node.Recommend, query="bag", stock={"location_ids": ["nowhere"]}) == "NOT_FOUND"
    assert refusal(node.ListSkus, filter="price <") == "INVALID_ARGUMENT"
    token = node.ListSkus(query="bag", page_size=1).next_page_token
    assert refusal(node.ListSkus, query="jumbo", page_token=token) == "INVALID_ARGUMENT"


def evidence_orders_matches_with_consent(cluster):
    node = cluster.nodes[1]
    items = node.Recommend(query="cakestand", customer_id="ann").items
    assert [item.sku_id for item in items] == ["PLAIN", "TIER3"]
    assert [reason.kind for reason in items[0].reasons][:2] == [MATCHES_QUERY, BUY_AGAIN]
    assert shown(node, query="cakestand", customer_id="ann", no_personalization=True) == ["TIER3", "PLAIN"]
    assert shown(node, query="bag")[0] == "BAG7"
    buy(cluster, "dora", "ODD")
    assert "ODD" in shown(node, query="bag", customer_id="dora", count=2)
    assert "ODD" in shown(node, query="bag", seeds=["PLAIN"], count=2)
    cluster.UpsertCustomer(customer={"customer_id": "dora", "consent": {"personalization_withdrawn": True}})
    assert shown(node, query="bag", customer_id="dora") == shown(node, query="bag")


def a_broad_search_is_full_whatever_else_restricts_it(cluster):
    node = cluster.nodes[2]
    assert len(set(shown(node, query="jumbo", count=200))) == 200
    assert len(shown(node, query="jumbo", diversity={"attribute": "brand", "group_items_max": 1})) == 4
    cluster.UpsertSku(sku=sku("RARE", "The one and only jumbo bag", brand="zz"))
    assert shown(node, query="jumbo", filter='brand > "c"') == ["RARE"]


def rules_act_only_on_matches(cluster):
    node = cluster.nodes[0]
    rules = [{"name": "cup", "items": "sku_id = CUP", "pin": 1},
             {"name": "zz", "placements": ["search"], "items": "brand = zz", "pin": 2}]
    cluster.ApplyMerchandising(spec={"rules": rules})
    until(lambda: shown(node, query="bag", count=2) == ["BAG7", "RARE"])
    assert shown(node, query="regency") == ["CUP", "TIER3"]
    cluster.ApplyMerchandising(spec={"placements": [{"name": "search", "extends": "for-you"}]})
    until(lambda: refusal(node.Recommend, placement="search") is None)
    assert sorted(shown(node, query="regency")) == ["CUP", "TIER3"]
    cluster.ApplyMerchandising(spec={})
    for each in cluster.nodes:
        until(lambda each=each: refusal(each.Recommend, placement="search"))


def a_search_finds_ids_and_other_spellings(cluster):
    for node in cluster.nodes:
        assert shown(node, query="tier3") == listed(node, query="TIER3") == ["TIER3"]
        assert shown(node, query="shirt-m") == ["SHIRT-M"] and shown(node, query="bag149")[0] == "BAG149"
        assert listed(node, query="draf") == ["DRAFT"]
        for query in "regency cake stand", "regency c":
            assert shown(node, query=query, all_words=True) == ["TIER3"]
        assert shown(node, query="glassdome") == ["DOME"]
        assert shown(node, query="Häusern", query_language="German") == ["HOUSE"]
    assert refusal(cluster.nodes[0].RankItems, placement="search", sku_ids=["CUP"]) == "INVALID_ARGUMENT"


def a_search_shows_what_recommendations_hide(cluster):
    node = cluster.nodes[0]
    cluster.ApplyMerchandising(spec={"rules": [{"name": "c", "cap": {"impressions": 1, "window": {"seconds": 600}}}]})
    buy(cluster, "RETURN", "DOME")
    for kind in "DISMISS", "RETURN", "IMPRESSION":
        cluster.RecordEvents(events=[{"event_id": kind, "kind": f"EVENT_KIND_{kind}", "customer_id": kind,
                                      "sku_id": "DOME"}])
    for fields in {"cart": ["DOME"]}, *({"customer_id": kind} for kind in ("DISMISS", "RETURN", "IMPRESSION")):
        until(lambda fields=fields: shown(node, query="dome", placement="trending", **fields) == [])
        assert shown(node, query="dome", **fields) == ["DOME"], fields
    cluster.ApplyMerchandising(spec={})


def put(cluster, **names):
    for sku_id, name in names.items():
        cluster.UpsertSku(sku=sku(sku_id, name))


def partial_matches_follow_by_rarity(cluster):
    put(cluster, P1="Salt & pepper mill", P2="Salt and pepper", P3="Pepper sauce")
    for node in cluster.nodes:
        items = node.Recommend(query="salt and pepper").items
        assert [(item.sku_id, item.partial_match) for item in items] == [("P2", False), ("P1", True), ("P3", True)]
        assert shown(node, query="salt and pepper", all_words=True) == listed(node, query="salt and pepper") == ["P2"]
        assert shown(node, query="jumbo dome", count=2) == ["DOME", "BAG7"]
        assert shown(node, query="jumbo bag", filter="price > 100") == []


def typos_are_corrected_but_not_in_numbers(cluster):
    put(cluster, G1="GX 4070", T1="Couchtisch", T2="Fisch")
    node = cluster.nodes[1]
    for typo in "regnecy", "regensy", "regncy", "reggency", "tegency":
        answer = node.Recommend(query=f"{typo} teacup", all_words=True)
        assert [item.sku_id for item in answer.items] == ["CUP"], typo
        assert [(each.word, each.correction) for each in answer.corrections] == [(typo, "regency")]
    assert shown(node, query="cakkestnd")[0] == "TIER3" and listed(node, query="regnecy") == []
    assert shown(node, query="4071") == shown(node, query="gx 4071", all_words=True) == []
    assert shown(node, query="gx 407", all_words=True) == ["G1"] and shown(node, query="tisch") == ["T1"]


def an_accidental_match_does_not_prevent_a_correction(cluster):
    put(cluster, A1="Laser printer", A2="Tent footprint", A3="Apple corer", A4="Hub F5U237APLS", A5="Pan", A6="Pants",
        A7="Platter", A8="Plant")
    node = cluster.nodes[1]
    assert shown(node, query="printr")[0] == "A1" and shown(node, query="aple")[0] == "A3"
    assert shown(node, query="pans") == ["A5"] and shown(node, query="plat") == ["A7"]
    put(cluster, A9="Frog candle", A10="Black candelabra", A11="Red egg cup", A12="Blue eggcup", A13="The Throne")
    assert shown(node, query="candel") == ["A9", "A10"] and not node.Recommend(query="candelabr").corrections
    assert sorted(shown(node, query="egcgup")) == sorted(shown(node, query="eggcup")) == ["A11", "A12"]
    assert shown(node, query="the xylophone") == [] and shown(node, query="the throne")[0] == "A13"


def plurals_in_ves_and_category_paths_are_found(cluster):
    put(cluster, V1="Steak knives", V2="Wall shelf")
    for sku_id, path in ("V3", "Men/Shoes/Boots"), ("V4", "Women/Shoes"), ("V5", "Shoes/Care/Men"):
        cluster.UpsertSku(sku=sku(sku_id, "Footwear", category_path=path.split("/")))
    node = cluster.nodes[2]
    assert shown(node, query="knife") == listed(node, query="knife") == ["V1"] and shown(node, query="shelves") == ["V2"]
    for path in "Men/Shoes", "Men > Shoes":
        assert shown(node, filter=f'category = "{path}"', offset=0) == ["V3"]


def a_colour_or_a_size_does_not_hide_what_a_thing_is(cluster):
    cases = {"camera": ["Lumo R50 Mirrorless Camera Black", "Camera strap", "Acme camera strap black"],
             "laptop": ["Lumo XS 13 Laptop Dark Grey", "Laptop sleeve"],
             "fone 15": ["Lumo Fone 15 128GB Obsidian", "Fone 15 case", "Acme Fone 15 screen protector"],
             "nebula s24": ["Lumo Nebula S24 smartphone", "Nebula S24 case", "Nebula S24 screen protector"],
             "tv": ["Lumo 46 inch LCD TV Silver", "Antenna TV24775"],
             "gamebox 5": ["Lumo Gamebox 5 Console"]}
    cluster.UpsertSku(sku=sku("PAD", "Gamebox 5 controller", category_path=["Games", "Accessories"]))
    for number, (query, names) in enumerate(cases.items()):
        put(cluster, **{f"Q{number}-{index}": name for index, name in enumerate(names)})
        assert shown(cluster.nodes[0], query=query)[0] == f"Q{number}-0", query
    buy(cluster, "fay", "SHIRT-M")
    assert shown(cluster.nodes[0], query="shirt size m", customer_id="fay")[0] == "SHIRT-M"
    assert shown(cluster.nodes[0], query="shirt size l ", customer_id="fay")[0] == "SHIRT-L"


def the_thing_comes_before_its_accessories(cluster):
    put(cluster, S1="Sander", S2="Acme cordless orbital sander 18V with case", S3="Sander belt", S4="Belt for sander",
        S5="Belt sander", H1="Grinding wheel", H2="Coffee, extra fine grind", M1="Milk chocolate bar",
        M2="Chocolate milk bar")
    for number in range(4):
        buy(cluster, f"s{number}", "S5")
    node = cluster.nodes[2]
    until(lambda: node.Recommend(query="belt sander").items[0].reasons[-1].evidence_count == 4)
    assert shown(node, query="sander") == ["S1", "S5", "S2", "S3", "S4"]
    assert shown(node, query="sander belt")[0] == "S3" and shown(node, query="grind") == ["H2", "H1"]
    assert shown(node, query="milk chocolate") == shown(node, query="chocolate milk")[::-1] == ["M1", "M2"]


def a_plus_or_sharp_sign_names_another_product(cluster):
    put(cluster, N1="Orbit Z9", N2="Orbit Z9+", B1="C primer", B2="C++ primer", B3="C# primer", T1="Jigsaw 3+",
        T2="Jigsaw mat")
    for number in range(4):
        buy(cluster, f"p{number}", "N1", "B3")
    node = cluster.nodes[1]
    until(lambda: node.Recommend(query="orbit z9").items[0].reasons[-1].evidence_count == 4)
    for query, first in {"orbit z9+": "N2", "orbit z9 plus": "N2", "orbit z9": "N1", "c++ primer": "B2",
                         "c primer": "B1", "c# primer": "B3", "jigsaw": "T1"}.items():
        assert shown(node, query=query)[0] == first, query
    assert listed(node, query="c++") == ["B2"]


def barcodes_aliases_and_synonyms_are_found(cluster):
    long = "".join(chr(0x4e00 + 7 * n) for n in range(80))
    cluster.UpsertSku(sku=sku("K1", "Leather sofa", gtins=["036000291452"], aliases=["OLD-77/a"]))
    put(cluster, K2="Flash drive", K3=long)
    node = cluster.nodes[0]
    for query in "036000291452", "0036000291452", "0 36000 29145 2", "old-77/A":
        assert shown(node, query=query) == listed(node, query=query) == ["K1"], query
    assert shown(node, query=long) == shown(node, query=long[:38]) == listed(node, query=long) == ["K3"]
    cluster.ApplyMerchandising(spec={"synonyms": [{"words": ["sofa", "settee"]},
                                                  {"words": ["USB stick", "flash drive"]}]})
    for placement in "search", "trending":
        assert shown(node, query="leather settees", placement=placement, all_words=True) == ["K1"]
        assert shown(node, query="usb sticks", placement=placement) == ["K2"] and shown(node, query="usb") == []
    assert shown(node, query="setee") == ["K1"] and shown(node, query="usb stcik") == ["K2"]
    for words in ["sofa"], ["sofa", "?"]:
        assert refusal(node.ApplyMerchandising, spec={"synonyms": [{"words": words}]}) == "INVALID_ARGUMENT"
    cluster.ApplyMerchandising(spec={})
    assert shown(node, query="settee") == []


def an_upsell_without_a_category_shows_only_similar_skus(cluster):
    node = cluster.nodes[0]
    for each in sku("VASE", "Tall vase", 30), sku("VASE2", "Tall crystal vase", 50), sku("DRILL", "Drill", 40):
        cluster.UpsertSku(sku=each)
    for items in "sku_id = NONE", "sku_id = DRILL", "name = Drill":
        cluster.ApplyMerchandising(spec={"rules": [{"name": "p", "items": items, "pin": 1}]})
        assert shown(node, placement="upsell", seeds=["VASE"]) == ["VASE2"], items
    cluster.ApplyMerchandising(spec={})


def a_new_sku_finds_its_like_and_their_buyers(cluster):
    put(cluster, **{f"RANGE{n}": "Regency chair" for n in range(12)})  # the name of a range says little
    fresh = sku("TIER2", "REGENCY CAKESTAND 2 TIER", 8)
    del fresh["release_time"]
    cluster.UpsertSku(sku=fresh)
    cluster.UpsertSku(sku={"sku_id": "UNLIKE", "name": "Regency mirror", **UNTRACKED})
    for node in cluster.nodes:
        until(lambda node=node: shown(node, placement="similar", seeds=["TIER2"])[0] == "TIER3")
        reason = node.Recommend(placement="similar", seeds=["TIER2"]).items[0].reasons[0]
        assert (reason.kind, reason.related_sku_id, reason.evidence_count) == (SIMILAR_WORDS, "TIER2", 3)
        assert shown(node, placement="upsell", seeds=["TIER2"]) == ["TIER3"]
        assert shown(node, placement="similar", seeds=["TIER2"], filter='name:"SAUCER"') == ["CUP"]
        items = node.Recommend(placement="for-you", customer_id="ben", exclude_purchased=True).items
        assert [item.sku_id for item in items if item.reasons[0].kind == SIMILAR_WORDS] == ["TIER2"]
        assert items[0].sku_id == "TIER2"


def new_follows_release_times(cluster):
    def arrivals(**fields):
        items = cluster.nodes[1].Recommend(placement="new", **fields).items
        return [item.sku_id for item in items if item.reasons[0].kind == NEW]

    now = int(time.time())
    for name, release in ("WEEK", now - 7 * DAY_S), ("SOON", now + 3), ("DAY", now - DAY_S), ("LATER", now + DAY_S):
        cluster.UpsertSku(sku=sku(name, "Lamp", brand="lamps", release_time={"seconds": release}))
    cluster.UpsertSku(sku={"sku_id": "DAY", "name": "Lamp", "brand": "lamps"})
    until(lambda: arrivals() == ["SOON", "UNLIKE", "TIER2", "DAY", "WEEK"])
    assert time.time() >= now + 3
    assert arrivals(filter="brand = lamps") == ["SOON", "DAY", "WEEK"]


def results_are_the_same_after_a_split(cluster):
    node = cluster.nodes[0]
    requests = [{"query": "bag", "count": 50, "customer_id": "ann"}, {"query": "ju"}, {"query": "regnecy linen belt bag"},
                {"placement": "similar", "seeds": ["TIER2"]}]
    before = [shown(node, **each) for each in requests]
    page = node.ListSkus(query="bag", page_size=10)
    split(node, 1)
    until(lambda: [[item.sku_id for item in cluster.Recommend(**each).items] for each in requests] == before)
    rest = listed(cluster, page.next_page_token, query="bag")
    assert len({*rest, *(each.sku_id for each in page.skus)}) == len(rest) + 10 == BAGS + 2


if __name__ == "__main__":
    everybody = Cluster(given())
    fill(everybody)
    run(a_search_shows_only_matches_in_stock, everybody)
    run(evidence_orders_matches_with_consent, everybody)
    run(a_broad_search_is_full_whatever_else_restricts_it, everybody)
    run(rules_act_only_on_matches, everybody)
    run(a_search_finds_ids_and_other_spellings, everybody)
    run(a_search_shows_what_recommendations_hide, everybody)
    run(an_upsell_without_a_category_shows_only_similar_skus, everybody)
    run(a_new_sku_finds_its_like_and_their_buyers, everybody)
    run(new_follows_release_times, everybody)
    run(partial_matches_follow_by_rarity, everybody)
    run(typos_are_corrected_but_not_in_numbers, everybody)
    run(the_thing_comes_before_its_accessories, everybody)
    run(an_accidental_match_does_not_prevent_a_correction, everybody)
    run(plurals_in_ves_and_category_paths_are_found, everybody)
    run(a_colour_or_a_size_does_not_hide_what_a_thing_is, everybody)
    run(a_plus_or_sharp_sign_names_another_product, everybody)
    run(barcodes_aliases_and_synonyms_are_found, everybody)
    run(results_are_the_same_after_a_split, everybody)
