# SPDX-License-Identifier: Apache-2.0
"""The cases of prices.sh."""
import collections
import os
import random
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import grpc
from nodes import SKUS, given, lead_all, lines, once, refusal, run, until

TOTAL, EACH, CUSTOMERS, CLIENTS = 60, 2, 40, 12
RETRY = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "ABORTED", "RESOURCE_EXHAUSTED", "UNKNOWN"}


class Cluster:
    """cluster.Method(...) tries the nodes in turn, with one request id, until it is decided."""

    def __init__(self, nodes):
        self.nodes = nodes

    def __getattr__(self, name):
        def call(**fields):
            if not name.startswith(("Quote", "List", "Get", "Apply", "Recommend", "Rank", "Record", "Forecast")):
                fields = {**once(), **fields}
            for attempt in range(300):
                try:
                    return getattr(random.choice(self.nodes), name)(timeout=10, **fields)
                except grpc.RpcError as error:
                    if error.code().name not in RETRY or attempt == 299:
                        raise
                    time.sleep(0.1)
            return None

        return call


def apply(cluster, **spec):
    version = cluster.ApplyMerchandising(spec=spec).version
    for node in cluster.nodes:
        until(lambda node=node: quote(Cluster([node]), SKUS[:1]).merchandising_version == version)


def quote(cluster, skus, **fields):
    return cluster.QuotePrices(lines=[{"sku_id": sku} for sku in skus], for_hold=True, **fields)


def hold(cluster, skus, token, **fields):
    """None if a promotion is used up, or if the TTL passed before the hold was decided."""
    try:
        return cluster.CreateHold(lines=lines(skus), quote_token=token, **fields).hold
    except grpc.RpcError as error:
        assert "reached its limit" in error.details() or (
            "ttl" in fields and "expired" in error.details()), error
        return None


def redemptions(cluster, **fields):
    found, token = [], ""
    while True:
        page = cluster.ListRedemptions(page_size=7, page_token=token, **fields)
        found += page.redemptions
        if not (token := page.next_page_token):
            return found


def stock_up(cluster):
    cluster.UpsertLocation(location={"location_id": "a"})
    for sku in SKUS:
        cluster.UpsertSku(sku={"sku_id": sku, "price": {"currency": "EUR", "units": 10}})
        cluster.SetStock(sku_id=sku, location_id="a", on_hand=10000)


def a_quote_cannot_be_altered_or_stretched(cluster):
    apply(cluster, promotions=[{"name": "one", "percent": "50", "items": "sku_id = S0"}])
    token = quote(cluster, ["S0"]).quote_token
    altered = [token[:at] + ("B" if token[at] == "A" else "A") + token[at + 1:]
               for at in range(len(token))]
    for bad in [*altered, token[:-4], token + "AAAA", "?"]:
        assert refusal(cluster.CreateHold, lines=lines(["S0"]), quote_token=bad) == "INVALID_ARGUMENT"
    for other in ["S1"], ["S0", "S0"], ["S0", "S1"]:
        assert refusal(cluster.CreateHold, lines=lines(other), quote_token=token) == "INVALID_ARGUMENT"
    for bad in ({"lines": []}, {"lines": [{"sku_id": "S0", "quantity": -1}]},
                {"lines": [{"sku_id": "S0"}], "replaces": ["x"]}):
        assert refusal(cluster.QuotePrices, **bad) == "INVALID_ARGUMENT", bad
    assert refusal(cluster.QuotePrices, lines=[{"sku_id": "none"}]) == "NOT_FOUND"
    assert refusal(cluster.QuotePrices, lines=[{"sku_id": "S0"}], location_ids=["x"]) == "NOT_FOUND"
    assert refusal(cluster.ListRedemptions) == "INVALID_ARGUMENT"


def a_hold_keeps_its_price_when_the_catalogue_and_the_promotions_change(cluster):
    held = hold(cluster, ["S0"], quote(cluster, ["S0"]).quote_token)
    apply(cluster)
    cluster.UpsertSku(sku={"sku_id": "S0", "price": {"currency": "EUR", "units": 12}})
    assert quote(cluster, ["S0"]).prices[0].offered_price.units == 12
    cluster.CommitHold(hold_id=held.hold_id)
    for node in cluster.nodes:
        [price] = Cluster([node]).GetHold(hold_id=held.hold_id).hold.prices
        assert (price.list_price.units, price.offered_price.units, price.promotion) == (10, 5, "one")


def a_changed_cart_keeps_its_use_and_the_next_promotion_steps_in(cluster):
    apply(cluster, promotions=[{"name": "last", "percent": "50", "limit_total": 1},
                               {"name": "rest", "percent": "10"}])
    first = hold(cluster, ["S1"], quote(cluster, ["S1"]).quote_token, owner="o")
    until(lambda: quote(cluster, ["S1"]).prices[0].promotion == "rest")
    again = quote(cluster, SKUS, replaces=[first.hold_id])
    second = hold(cluster, SKUS, again.quote_token, owner="o", replaces=[first.hold_id])
    assert {price.promotion for price in second.prices} == {"last"}
    cluster.ReleaseHold(hold_id=second.hold_id)
    until(lambda: quote(cluster, ["S1"]).prices[0].promotion == "last")


def a_limit_that_is_added_later_counts_the_earlier_uses_on_every_shard(cluster):
    def buy(sku, customer):
        return hold(cluster, [sku], quote(cluster, [sku], customer_id=customer).quote_token)

    def offered(customer):
        return quote(cluster, ["S1"], customer_id=customer).prices[0].promotion == "late"

    promotion = {"name": "late", "percent": "10"}
    apply(cluster, promotions=[promotion])
    for sku in SKUS * 2:
        cluster.CommitHold(hold_id=buy(sku, "ida").hold_id)
    earlier = 2 * len(SKUS)
    until(lambda: cluster.ListRedemptions(promotion="late").total_uses == earlier)
    assert len(redemptions(cluster, promotion="late", customer_id="ida")) == earlier

    apply(cluster, promotions=[{**promotion, "limit_total": earlier + 2, "limit_per_customer": earlier}])
    assert not offered("ida") and offered("jon")
    tokens = [quote(cluster, ["S1"], customer_id="jon").quote_token for _ in range(4)]
    assert sum(hold(cluster, ["S1"], token) is not None for token in tokens) == 2
    until(lambda: not offered("kai"))


def recommendations_offer_what_a_quote_does(cluster):
    apply(cluster, segments=[{"name": "gold", "when": "customer.attributes.tier = gold"}], promotions=[
        {"name": "gold", "percent": "50", "segments": ["gold"], "limit_per_customer": 1},
        {"name": "all", "percent": "10", "items": "sku_id != S2"}])
    gold = [{"name": "tier", "text": "gold"}]
    cluster.UpsertCustomer(customer={"customer_id": "gil", "attributes": gold})
    cluster.UpsertCustomer(customer={"customer_id": "hal", "attributes": gold,
                                     "consent": {"personalization_withdrawn": True}})

    def offered(**actor):
        """The same in a quote, a recommendation, a ranking and a batch."""
        quoted = {each.sku_id: (each.promotion, each.personalized, each.offered_price.units)
                  for each in quote(cluster, SKUS, **actor).prices if each.promotion}

        def agrees(items):
            return quoted == {each.sku_id: (each.offer.promotion, each.offer.personalized,
                                            each.offer.offered_price.units)
                              for each in items if each.HasField("offer")}

        until(lambda: agrees(cluster.Recommend(count=len(SKUS), **actor).items))
        until(lambda: agrees(each.item for each in cluster.RankItems(sku_ids=SKUS, **actor).items))
        until(lambda: all(agrees(each.answer.items) for each in cluster.nodes[2].BatchRecommend().ask(
            requests=[{"count": len(SKUS), **actor}] * 20).results))
        return quoted["S1"]

    assert offered(customer_id="gil") == ("gold", True, 5)
    until(lambda: cluster.Recommend(customer_id="gil", placement="new").consent_used)
    assert offered(customer_id="hal") == offered(visitor_id="gil") == offered() == ("all", False, 9)
    hold(cluster, ["S1"], quote(cluster, ["S1"], customer_id="gil").quote_token)
    until(lambda: offered(customer_id="gil") == ("all", False, 9))


def redemptions_are_traced_until_an_erasure(cluster):
    apply(cluster, promotions=[{"name": sku, "percent": "10", "items": f"sku_id = {sku}"} for sku in SKUS])
    for name in "canary-kept", "canary-erased":
        for number in range(2):
            token = quote(cluster, SKUS, customer_id=name).quote_token
            last = hold(cluster, SKUS, token, reference=f"order-{len(name)}-{number}").hold_id
            cluster.CommitHold(hold_id=last)
    until(lambda: len(redemptions(cluster, hold_id=last)) == len(SKUS))
    mine = redemptions(cluster, customer_id="canary-erased")
    assert len({(each.hold_id, each.promotion) for each in mine}) == len(mine) == 2 * len(SKUS)
    assert {each.customer_id for each in redemptions(cluster, reference="order-13-1")} == {"canary-erased"}
    cluster.EraseCustomer(customer_id="canary-erased")
    assert not redemptions(cluster, customer_id="canary-erased")
    assert [(each.customer_id, each.customer_erased) for each in redemptions(cluster, promotion="S3")] == (
        [("", True)] * 2 + [("canary-kept", False)] * 2)
    cluster.UpsertCustomer(customer={"customer_id": "canary-erased"})
    assert not redemptions(cluster, customer_id="canary-erased")
    cluster.EraseCustomer(customer_id="canary-erased")


def an_export_has_every_redemption_of_its_customer(cluster):
    orders = 100 // len(SKUS) + 1  # more than one message of them
    for name in ["neighbour"] + ["regular"] * orders:
        hold(cluster, SKUS, quote(cluster, SKUS, customer_id=name).quote_token)
    until(lambda: len(redemptions(cluster, customer_id="regular")) == orders * len(SKUS))
    parts = list(cluster.nodes[1].ExportCustomer(customer_id="regular"))
    assert [(each.hold_id, each.promotion, each.customer_id) for part in parts for each in part.redemptions] == [
        (each.hold_id, each.promotion, "regular") for each in redemptions(cluster, customer_id="regular")]


def limits_are_exact_while_the_leader_dies(cluster, leader):
    apply(cluster, promotions=[
        {"name": "rush", "percent": "30", "limit_total": TOTAL, "limit_per_customer": EACH}])
    rng = random.Random(1)
    carts = [(f"c{number % CUSTOMERS}", rng.sample(SKUS, rng.randint(1, 3)),
              rng.choice(["commit", "commit", "release", "expire"]))
             for number in range(6 * CUSTOMERS)]
    # Quoted while nothing is used, so that only the holds enforce the limits.
    carts = [(*cart, quote(cluster, cart[1], customer_id=cart[0]).quote_token) for cart in carts]
    rng.shuffle(carts)
    sold, lock = {}, threading.Lock()

    def shop(cart):
        customer, skus, end, token = cart
        held = hold(cluster, skus, token, ttl={"seconds": 3 if end == "expire" else 900})
        if held and end == "commit":
            cluster.CommitHold(hold_id=held.hold_id)
            with lock:
                sold[held.hold_id] = customer
                if len(sold) == TOTAL // 3:
                    os.kill(leader.pid, signal.SIGKILL)
        elif held and end == "release":
            cluster.ReleaseHold(hold_id=held.hold_id)

    with ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(shop, carts))
        for _ in range(20):  # whatever was released or expired can be sold
            list(pool.map(shop, [(customer, skus, "commit", token) for customer, skus, _, token in carts]))
            if len(sold) >= TOTAL:
                break
            time.sleep(1)
    assert len(sold) == TOTAL, len(sold)
    assert max(collections.Counter(sold.values()).values()) == EACH
    until(lambda: {each.hold_id: each.customer_id for each in redemptions(cluster, promotion="rush")} == sold)
    assert cluster.ListRedemptions(promotion="rush").total_uses == TOTAL
    assert not quote(cluster, ["S1"], customer_id="late").prices[0].promotion


def main():
    nodes = given()
    cluster = Cluster(nodes)
    lead_all(nodes[2], 1)
    stock_up(cluster)
    run(a_quote_cannot_be_altered_or_stretched, cluster)
    run(a_hold_keeps_its_price_when_the_catalogue_and_the_promotions_change, cluster)
    run(a_changed_cart_keeps_its_use_and_the_next_promotion_steps_in, cluster)
    run(a_limit_that_is_added_later_counts_the_earlier_uses_on_every_shard, cluster)
    run(recommendations_offer_what_a_quote_does, cluster)
    run(redemptions_are_traced_until_an_erasure, cluster)
    run(an_export_has_every_redemption_of_its_customer, cluster)
    run(limits_are_exact_while_the_leader_dies, cluster, nodes[0])


if __name__ == "__main__":
    main()
