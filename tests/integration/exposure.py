# SPDX-License-Identifier: Apache-2.0
"""The cases of exposure.sh."""
import time

from buyers import split
from nodes import given, refusal, run, until
from prices import Cluster, apply
from search import DAY_S, NEW, SIMILAR_WORDS, buy, listed, load, shown, sku

EXPLORATION = 20
HOME = {"name": "home", "extends": "for-you", "exploration": {"positions": [4]}}
AGES = {"DRAGON3": 2, "KITE": 10, "LAMP": 29, "ROPE": 30, "LATER": -5}
HITS = [f"HIT{n}" for n in range(30)]


def fill(cluster):
    def book(sku_id, name, **fields):
        return sku(sku_id, name, category_path=["Books"], **fields)

    skus = [book(f"{saga.upper()}{n}", f"{saga} {kind} volume {n}", product_id=f"{saga}{n}")
            for saga, kind in (("Dragon", "saga"), ("Harbour", "mysteries")) for n in (1, 2, 3)]
    skus += [book("DRAGON2-LARGE", "Dragon saga volume 2", product_id="Dragon2"),
             book("DRAGON-GONE", "Dragon saga volume", tracking="SKU_TRACKING_TRACKED")]
    skus += [book(f"BOOK{n}", "Novel") for n in range(300)]
    skus += [sku(each, each) for each in ["S0", *HITS, *list(AGES)[1:]]]
    for each in skus:
        each["release_time"] = {"seconds": int(time.time()) - AGES.get(each["sku_id"], 400) * DAY_S - 60}
    load(cluster, "exposure", skus)
    for n in range(10):
        buy(cluster, f"c{n}", "DRAGON1", "DRAGON2", "HARBOUR1", "HARBOUR2", *HITS)
    buy(cluster, "ann", "DRAGON1", "DRAGON2")
    buy(cluster, "ben", "HARBOUR1", "HARBOUR2")
    buy(cluster, "ben", *HITS[:12])


def explored(node, **fields):
    items = node.Recommend(**{"placement": "home", "count": 10, **fields}).items
    assert len({item.sku_id for item in items}) == len(items)
    assert [item.score for item in items] == sorted((item.score for item in items), reverse=True)
    return {item.rank: item.sku_id for item in items if any(why.kind == EXPLORATION for why in item.reasons)}


def filters_and_rules_know_the_age(cluster):
    for node in cluster.nodes:
        for text, wanted in (("age_days < 30", ["DRAGON3", "KITE", "LAMP", "LATER"]), ("age_days = 30", ["ROPE"]),
                             ("NOT age_days > 2", ["DRAGON3", "LATER"]), ("age_days<9 AND name:saga", ["DRAGON3"])):
            assert listed(node, filter=text) == wanted
            for placement in ("for-you", "trending", "search"):
                assert sorted(shown(node, placement=placement, customer_id="ann", filter=text)) == wanted
    assert shown(cluster, placement="search", filter="age_days = 10 AND offered_price < 9") == ["KITE"]
    assert refusal(cluster.Recommend, filter="age_days < young") == "INVALID_ARGUMENT"
    apply(cluster, rules=[{"name": "pin", "items": "age_days = 10", "pin": 2},
                          {"name": "boost", "items": "age_days = 29", "boost": 1000}])
    assert shown(cluster, placement="trending")[:2] == ["LAMP", "KITE"]
    apply(cluster, rules=[{"name": "old", "items": "age_days > 30", "exclude": True}])
    assert sorted(shown(cluster, placement="trending")) == sorted(AGES)
    assert cluster.Recommend(placement="search", filter="price > 0").total == len(AGES)


def the_third_volume_reaches_the_buyer_of_the_first_two(cluster):
    """Ann's is new. Ben's is old, and he has bought a dozen other items since."""
    apply(cluster)
    assert "HARBOUR3" not in shown(cluster, placement="for-you", customer_id="ben", exclude_purchased=True)
    for base in ("for-you", "session", "trending"):
        apply(cluster, placements=[HOME | {"extends": base}])
        for node in cluster.nodes:
            until(lambda node=node: explored(node, customer_id="ben") == {4: "HARBOUR3"})
            assert "DRAGON3" in shown(node, placement="home", customer_id="ann", exclude_purchased=True)[:4]
    why = cluster.Recommend(placement="home", customer_id="ann").items[3].reasons[0]
    assert why.kind == SIMILAR_WORDS and why.related_sku_id in ("DRAGON1", "DRAGON2")
    assert not explored(cluster, customer_id="ann", count=3)
    page = cluster.RecommendPage(customer_id="ann", placements=[{"placement": "home", "count": 4}] * 2)
    assert [part.items[3].sku_id for part in page.placements] == ["DRAGON3", "HARBOUR3"]
    split(cluster.nodes[0], 1)
    until(lambda: explored(cluster, customer_id="ann") == {4: "DRAGON3"})


def other_shoppers_share_the_arrivals(cluster):
    assert {explored(cluster, visitor_id=f"v{n}")[4] for n in range(60)} == {"DRAGON3", "KITE", "LAMP"}
    cluster.UpsertCustomer(customer={"customer_id": "ben", "consent": {"personalization_withdrawn": True}})
    for fields in ({"customer_id": "ben"}, {"customer_id": "ann", "no_personalization": True}):
        reasons = cluster.Recommend(placement="home", **fields).items[3].reasons
        assert [why.kind for why in reasons] == [NEW, EXPLORATION]
    for n in range(8):
        buy(cluster, f"k{n}", "KITE")
    until(lambda: {explored(cluster, visitor_id=f"v{n}")[4] for n in range(40)} == {"DRAGON3", "LAMP"})


def a_slot_obeys_what_other_items_obey(cluster):
    home, second = [HOME | {"extends": "trending"}], {4: "HARBOUR3"}
    for customer in ("dismisses", "avoids", "saw"):
        buy(cluster, customer, "DRAGON1", "DRAGON2")
    cluster.RecordEvents(events=[
        {"event_id": kind, "customer_id": customer, "sku_id": "DRAGON3", "kind": f"EVENT_KIND_{kind}"}
        for customer, kind in (("dismisses", "DISMISS"), ("saw", "IMPRESSION"))])
    cluster.SetPreference(customer_id="avoids", preference={"name": "no", "effect": 3, "filter": "name:Dragon"})
    apply(cluster, placements=home, rules=[{"name": "r", "cap": {"impressions": 1, "window": {"seconds": DAY_S}}}])
    for customer in ("dismisses", "avoids", "saw"):
        assert explored(cluster, customer_id=customer) == second, customer
    assert explored(cluster, customer_id="ann", filter="age_days > 5") == second
    assert explored(cluster, customer_id="ann", cart=["DRAGON3"]) == second
    assert len(shown(cluster, placement="home", customer_id="ann", filter="name:HIT", count=10)) == 10
    for action, wanted in (({"exclude": True}, second), ({"bury": 2}, second), ({"pin": 1}, second), ({"pin": 4}, {})):
        apply(cluster, placements=home, rules=[{"name": "r", "items": "name:Dragon AND age_days < 5", **action}])
        assert explored(cluster, customer_id="ann") == wanted, action


def only_its_variant_of_an_experiment_explores(cluster):
    apply(cluster, placements=[HOME | {"extends": "trending", "exploration": {"positions": [2, 9]}}],
          experiments=[{"name": "e", "start_time": {"seconds": 1}, "placement": "trending", "holdout_percent": 30,
                        "variants": [{"name": "a"}, {"name": "b", "placement": "home"}]}])
    seen = set()
    for n in range(60):
        fields = {"placement": "trending", "visitor_id": f"v{n}"}
        seen.add((cluster.Recommend(**fields).experiment.variant, *explored(cluster, **fields)))
    assert seen == {("a",), ("b", 2, 9), ("holdout",)}, seen


def bad_slots_are_refused(cluster):
    bad = [{"exploration": {"positions": each}} for each in ([], [0], [201], [3, 3], range(1, 10))]
    for change in [*bad, {"extends": "search"}]:
        assert refusal(cluster.ApplyMerchandising, spec={"placements": [HOME | change]}) == "INVALID_ARGUMENT"


def short_numbers_and_single_letters_make_nothing_similar(cluster):
    names = {"SEED": "Hoodie 5 42 X я 501 茶", "DIGIT": "PlayStation 5", "JOINED": "style42", "LETTER": "Xbox X",
             "CYRILLIC": "Книга я", "MODEL": "Jeans 501", "WORD": "Hoodies", "IDEOGRAPH": "Sencha 茶"}
    apply(cluster)
    load(cluster, "short", [sku(*each) for each in names.items()])

    def similar():
        return {item.sku_id for item in cluster.Recommend(placement="similar", seeds=["SEED"]).items
                if any(why.kind == SIMILAR_WORDS for why in item.reasons)}

    until(lambda: similar() >= {"MODEL", "WORD", "IDEOGRAPH"})
    assert len(similar()) == 3, similar()


CLUSTER = Cluster(given())
fill(CLUSTER)
for case in (filters_and_rules_know_the_age, bad_slots_are_refused, the_third_volume_reaches_the_buyer_of_the_first_two,
             other_shoppers_share_the_arrivals, a_slot_obeys_what_other_items_obey,
             only_its_variant_of_an_experiment_explores, short_numbers_and_single_letters_make_nothing_similar):
    run(case, CLUSTER)
