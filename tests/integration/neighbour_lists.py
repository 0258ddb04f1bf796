# SPDX-License-Identifier: Apache-2.0
"""The cases of neighbour_lists.sh. Each takes a best seller of its own, whose list no node has yet."""
import os
import urllib.request
import uuid

from nodes import given, purchases, refusal, run, until

NODES, STEP = given(), os.environ["SOUK_STEP"]
WRITER = NODES[0]
LIMIT = "neighbour_list_max_age_s"
STEPS = ("begin", "split", "failover", "restored")
BEST_SELLERS = (f"{STEP}-{number}" for number in range(14))


def metric(name):
    with urllib.request.urlopen(f"http://{os.environ['ADMIN']}/metrics", timeout=30) as page:
        return next(float(line.split()[1]) for line in page.read().decode().splitlines() if line.startswith(name))


def new_sku(**fields):
    sku = uuid.uuid4().hex
    WRITER.UpsertSku(sku={"sku_id": sku, **fields})
    WRITER.SetStock(sku_id=sku, location_id="a", on_hand=1)
    return sku


def buy(skus, kind="PURCHASE", **actor):
    events = [dict(event_id=uuid.uuid4().hex, kind="EVENT_KIND_" + kind, sku_id=sku, **actor) for sku in skus]
    assert WRITER.RecordEvents(events=events).stored == len(skus)


def related(node, seed, sku, placement="also-bought", **fields):
    """Whether the placement's first tier leads from the seed to the SKU."""
    answer = node.Recommend(placement=placement, seeds=[seed], budget={"min_coverage": 1}, **fields)
    return any(reason.related_sku_id == seed and not reason.fallback
               for item in answer.items if item.sku_id == sku for reason in item.reasons)


def everywhere(seed, sku, **fields):
    return {related(node, seed, sku, **fields) for node in NODES}


def fill_store():
    WRITER.UpsertLocation(location={"location_id": "a"})
    for step in STEPS:
        skus = [f"{step}-{number}" for number in range(14)]
        for sku in skus:
            WRITER.UpsertSku(sku={"sku_id": sku})
        WRITER.RecordEvents(events=[event for number in range(70) for event in purchases(f"{step}{number}", skus)])
    for number in range(220):
        WRITER.UpsertSku(sku={"sku_id": f"filler-{number}"})


def only_other_peoples_purchases_of_a_best_seller_are_late():
    seed, sku, rare = next(BEST_SELLERS), new_sku(), new_sku()
    assert everywhere(seed, sku) == everywhere(rare, sku) == {False}
    buy([seed, rare, sku], customer_id=seed)
    token, hits = WRITER.token, metric("souk_neighbour_list_hits_total")
    assert everywhere(seed, sku) == {False}
    assert metric("souk_neighbour_list_hits_total") > hits
    assert everywhere(rare, sku) == {True}
    assert everywhere(seed, sku, read={"session_token": token}) == {True}
    assert everywhere(seed, sku, read={"strong": True}) == {True}
    page = WRITER.RecommendPage(placements=[{"placement": "also-bought", "seeds": [seed]}], read={"session_token": token})
    assert any(item.sku_id == sku and not item.reasons[0].fallback for item in page.placements[0].items)


def withdrawals_and_stock_count_at_once():
    def customer(name):
        return {"customer_id": name}

    def visitor(name):
        buy([name], customer_id=name)
        WRITER.LinkIdentity(customer_id=name, visitor_id=name)
        return {"visitor_id": name}

    def profile(name):
        return {"customer_id": name, "profile_id": "kid"}

    def erase(name, _):
        WRITER.EraseCustomer(customer_id=name)

    def withdraw(name, _):
        WRITER.UpsertCustomer(customer={"customer_id": name, "consent": {"evidence_withdrawn": True}})

    cases = [(who, end) for who in (customer, visitor, profile) for end in (erase, withdraw)]
    cases += [(visitor, lambda name, _: WRITER.EraseCustomer(visitor_id=name)),
              (profile, lambda name, _: WRITER.DeleteSubProfile(**profile(name))),
              (customer, lambda name, sku: buy([sku], "CANCEL", customer_id=name)),
              (customer, lambda name, sku: buy([sku], "RETURN", customer_id=name)),
              (customer, lambda _, sku: WRITER.SetStock(sku_id=sku, location_id="a", on_hand=0))]
    for who, end in cases:
        seed, sku = next(BEST_SELLERS), new_sku()
        buy([seed, sku], **who(seed))
        assert everywhere(seed, sku) == {True}, seed
        end(seed, sku)
        assert everywhere(seed, sku) == {False}, seed


def a_new_or_changed_sku_is_similar_at_once():
    seed = new_sku(brand=STEP)
    first = new_sku(brand=STEP)
    until(lambda: everywhere(seed, first, placement="similar") == {True})
    second = new_sku(brand=STEP)
    assert everywhere(seed, second, placement="similar") == {True}
    WRITER.UpsertSku(sku={"sku_id": first, "brand": "other"})
    assert everywhere(seed, first, placement="similar") == {False}


def the_limit_changes_online():
    until(lambda: metric("souk_neighbour_list_refreshes_total") == 2 * 14 * len(STEPS))  # the best sellers
    until(lambda: metric("souk_memory_neighbour_lists_bytes") > 0)
    seed, sku, later = next(BEST_SELLERS), new_sku(), new_sku()
    buy([seed, sku], customer_id=seed)
    assert everywhere(seed, sku) == {False}
    WRITER.SetLimit(name=LIMIT, value=1)
    until(lambda: everywhere(seed, sku) == {True})
    WRITER.SetLimit(name=LIMIT, value=0)
    until(lambda: metric("souk_memory_neighbour_lists_bytes") == 0)
    assert everywhere(seed, later) == {False}
    buy([later], customer_id=seed)
    assert everywhere(seed, later) == {True}
    assert refusal(WRITER.SetLimit, name=LIMIT, value=86401) == "INVALID_ARGUMENT"


until(lambda: not any(refusal(node.Recommend, seeds=["none"], budget={"min_coverage": 1}) for node in NODES))
assert {limit.name: limit.value for limit in WRITER.ListLimits().limits}[LIMIT] == 600
if STEP == "begin":
    fill_store()
if STEP == "restored":
    run(the_limit_changes_online)
else:
    run(only_other_peoples_purchases_of_a_best_seller_are_late)
    run(withdrawals_and_stock_count_at_once)
    run(a_new_or_changed_sku_is_similar_at_once)
