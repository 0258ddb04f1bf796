# SPDX-License-Identifier: Apache-2.0
"""The cases of buyers.sh. SOUK_STEP names a part."""
import collections
import os
import pathlib
import random
import signal
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import grpc
from nodes import SKUS, frozen, given, lead_all, lines, once, refusal, run, until
from prices import Cluster, apply, quote, stock_up
from souk.v1 import shard_pb2, shard_pb2_grpc

SKU_TABLE, CUSTOMER_TABLE = 1, 2
CLIENTS, SHOPPERS, LINKS = 4, 24, 120


def order(cluster, skus, token="", **buyer):
    held = cluster.CreateHold(lines=lines(skus), quote_token=token).hold.hold_id
    cluster.CommitHold(hold_id=held, buyer=buyer)
    return held


def spend(cluster, **actor):
    try:
        return sum(each.total.units for each in cluster.GetInsights(**actor).insights.spend)
    except grpc.RpcError as error:
        assert error.code().name == "NOT_FOUND", error
        return 0


def pages(call, field, **fields):
    found, token = [], ""
    while True:
        page = call(page_token=token, **fields)
        found += getattr(page, field)
        if not (token := page.next_page_token):
            return found


def record(cluster, kind, skus, **fields):
    events = [dict(event_id=uuid.uuid4().hex, kind="EVENT_KIND_" + kind, sku_id=sku, **fields) for sku in skus]
    answer = cluster.RecordEvents(events=events)
    assert not answer.failures, answer
    return answer.stored


def split(node, table):
    shard = next(each for each in node.GetCluster().shards if each.table == table)
    shard_pb2_grpc.ShardServiceStub(node.channel).SplitShard(
        shard_pb2.SplitShardRequest(shard_id=shard.shard_id), timeout=90)


def the_next_request_sees_a_purchase_and_each_correction(cluster):
    ann = {"customer_id": "ann"}
    held = order(cluster, SKUS[:6], **ann)
    assert spend(cluster, **ann) == 60
    cluster.CancelHold(hold_id=held, lines=lines(["S1"]))
    assert spend(cluster, **ann) == 50
    cluster.FulfilHold(hold_id=held)
    cluster.ReturnHold(hold_id=held, lines=lines(["S2"]))
    assert spend(cluster, **ann) == 40
    assert record(cluster, "PURCHASE", ["S0"], hold_id=held, **ann) == 0
    ranked = {item.sku_id for item in cluster.Recommend(placement="trending", count=12, **ann).items}
    assert "S1" in ranked and "S2" not in ranked, ranked
    for bad in {}, {"visitor_id": "v", "profile_id": "mia"}, {**ann, "answer_id": "x"}:
        assert refusal(cluster.CreateHold, lines=lines(["S0"]), buyer={"session_id": "s", **bad}) == "INVALID_ARGUMENT"


def a_first_order_discount_and_a_limit_hold_for_one_order(cluster):
    apply(cluster, promotions=[{"name": "first", "percent": "50", "when": "customer.purchase_days = 0"},
                               {"name": "once", "percent": "20", "limit_per_customer": 1}])
    bob, holds = {"customer_id": "bob"}, []
    for total in 5, 13, 23:
        holds.insert(0, order(cluster, ["S3"], quote(cluster, ["S3"], **bob).quote_token, **bob))
        assert spend(cluster, **bob) == total
    used = cluster.ListRedemptions(**bob).redemptions
    assert [(each.promotion, each.hold_id) for each in used] == [("once", holds[1]), ("first", holds[2])]
    assert [each.hold_id for each in pages(cluster.ListOrders, "orders", page_size=1, **bob)] == holds


def timeline(cluster, size=100, **actor):
    return pages(cluster.ListTimeline, "entries", page_size=size, **actor)


def kinds(entries):
    return [(each.WhichOneof("entry"), each.visitor_id or each.profile_id) for each in entries]


def a_timeline_has_the_whole_person_until_the_erasure(cluster):
    apply(cluster, promotions=[{"name": "ten", "percent": "10"}, {"name": "test", "percent": "1"}],
          experiments=[{"name": "price", "start_time": {"seconds": int(time.time()) - 60},
                        "variants": [{"name": "a"}, {"name": "b", "promotions": ["test"]}]}],
          triggers={"abandoned_cart_duration": {"nanos": 1000000}, "scan_duration": {"nanos": 100000000}})
    cleo, phone = {"customer_id": "cleo"}, {"visitor_id": "phone"}
    record(cluster, "VIEW", ["S0"], **phone)
    answer = cluster.Recommend(**phone).answer_id
    for shown in ["S5", "S4"], ["S4", "S6"]:
        record(cluster, "IMPRESSION", shown, answer_id=answer, **phone)
    record(cluster, "IMPRESSION", ["S7"], **phone)
    first = order(cluster, ["S4"], **phone)
    cluster.LinkIdentity(**cleo, **phone)
    second = order(cluster, ["S5"], quote(cluster, ["S5"], **cleo).quote_token, profile_id="mia", **cleo)
    cluster.UpsertCustomer(customer={"consent": {"marketing_granted": True}, **cleo})
    record(cluster, "CART_ADD", ["S8"], **cleo)
    until(lambda: timeline(cluster, **cleo)[0].HasField("trigger"))
    entries = timeline(cluster, **cleo)
    assert kinds(entries) == [("trigger", ""), ("order", "mia"), ("discount", ""), ("order", "phone"),
                              ("recommendation", "phone"), ("variant", "phone")], entries
    assert [entries[1].order.hold_id, entries[2].discount.hold_id, entries[3].order.hold_id] == [second, second, first]
    assert (entries[4].recommendation.answer_id, entries[4].recommendation.sku_ids) == (answer, ["S5", "S4", "S6"])
    assert entries[5].variant == cluster.GetAssignments(**cleo).assignments[0]
    assert all(timeline(cluster, size, **cleo) == entries for size in (1, 2, 5))
    assert kinds(timeline(cluster, **phone)) == [("order", ""), ("recommendation", ""), ("variant", "")]
    token = cluster.ListTimeline(page_size=1, **cleo).next_page_token
    assert refusal(cluster.ListTimeline, page_token=token, **phone) == "INVALID_ARGUMENT"
    assert refusal(cluster.ListTimeline) == "INVALID_ARGUMENT"

    cluster.UpsertCustomer(customer={"consent": {"personalization_withdrawn": True}, **cleo})
    assert timeline(cluster, **cleo)[1:] == entries[1:5]
    buyers = cluster.nodes[0].BatchGetBuyers(hold_ids=[first, second]).buyers
    assert (buyers[0].visitor_id, buyers[1].customer_id) == ("phone", "cleo")
    cluster.EraseCustomer(**cleo)
    cluster.CancelHold(hold_id=second)
    assert timeline(cluster, **cleo) == timeline(cluster, **phone) == []
    assert not any(each.WhichOneof("actor") for each in cluster.nodes[0].BatchGetBuyers(hold_ids=[first, second]).buyers)
    apply(cluster)


def a_merged_account_brings_its_orders_and_discounts(cluster):
    apply(cluster, promotions=[{"name": "ten", "percent": "10"}])
    for who in "fay-old", "fay":
        order(cluster, ["S0"], quote(cluster, ["S0"], customer_id=who).quote_token, customer_id=who)
    order(cluster, ["S1"], visitor_id="fay-phone")
    cluster.LinkIdentity(customer_id="fay-old", visitor_id="fay-phone")
    order(cluster, ["S2"], customer_id="fay-old", profile_id="kid")
    cluster.MergeCustomers(customer_id="fay", merged_customer_id="fay-old")
    entries = timeline(cluster, 2, customer_id="fay")
    assert kinds(entries) == [("order", "kid"), ("order", "fay-phone"), *[("order", ""), ("discount", "")] * 2], entries
    assert [each.merged_customer_id for each in entries[2:]] == ["", "", "fay-old", "fay-old"]
    assert [entries[3].discount.customer_id, entries[5].discount.customer_id] == ["fay", "fay-old"]
    assert len(cluster.ListOrders(customer_id="fay").orders) == 4 and spend(cluster, customer_id="fay") == 38
    apply(cluster)


def a_timeline_pages_through_many_links_and_a_long_history(cluster):
    dora, answers = {"customer_id": "dora"}, []
    for number in range(LINKS):
        answers.append(str(uuid.uuid4()))
        record(cluster, "IMPRESSION", ["S0"], answer_id=answers[-1], visitor_id=f"dora-{number}")
        cluster.LinkIdentity(visitor_id=f"dora-{number}", **dora)
    for _ in range(5):
        answers.append(str(uuid.uuid4()))
        record(cluster, "IMPRESSION", SKUS * 50, answer_id=answers[-1], **dora)
    shown = [each.recommendation for each in timeline(cluster, 50, **dora)]
    assert sorted(each.answer_id for each in shown) == sorted(answers) and shown[0].sku_ids == SKUS


def every_order_is_one_purchase_across_splits_and_a_killed_leader(cluster):
    lead_all(cluster.nodes[0], 1)
    stop, sold = threading.Event(), []

    def shop(seed):
        chance = random.Random(seed)
        while not stop.is_set():
            who, skus = f"shopper-{chance.randrange(SHOPPERS)}", chance.sample(SKUS, 3)
            held = order(cluster, skus, customer_id=who)
            if cancels := chance.random() < 0.3:
                cluster.CancelHold(hold_id=held, lines=lines(skus[:1]))
            sold.append((who, held, 20 if cancels else 30))

    def some_more():
        wanted = len(sold) + 20
        until(lambda: len(sold) >= wanted or any(each.done() for each in clients))

    with ThreadPoolExecutor(CLIENTS) as pool:
        clients = [pool.submit(shop, seed) for seed in range(CLIENTS)]
        try:
            for table in CUSTOMER_TABLE, SKU_TABLE:
                some_more()
                split(cluster.nodes[1], table)
            some_more()
            os.kill(cluster.nodes[0].pid, signal.SIGKILL)
            some_more()
        finally:
            stop.set()
        for each in clients:
            each.result()
    survivors, orders = Cluster(cluster.nodes[1:]), collections.defaultdict(dict)
    for who, held, paid in sold:
        orders[who][held] = paid
    for who, paid in orders.items():
        until(lambda who=who, paid=paid: spend(survivors, customer_id=who) == sum(paid.values()))
        listed = pages(survivors.ListOrders, "orders", customer_id=who, page_size=3)
        assert sorted(each.hold_id for each in listed) == sorted(paid)
    print(f"# {len(sold)} orders")


def checkout_works_while_the_buyers_shard_is_down(first, second, third):
    lead_all(first, 1)
    for shard in first.GetCluster().shards:
        if shard.table == CUSTOMER_TABLE:
            for node_id in 1, 2:
                first.RemoveReplica(shard_id=shard.shard_id, node_id=node_id)
    logs = [pathlib.Path(os.environ["SOUK_FOLDER"], f"node{node_id}.log") for node_id in (1, 2)]
    until(lambda: all(log.read_text().count("a replica was discarded") == 2 for log in logs))
    eve, waits = {"customer_id": "eve"}, []
    with frozen(third):
        for node in first, second, first:
            held = node.CreateHold(lines=lines(SKUS[:3]), buyer=eve, timeout=5).hold.hold_id
            key, start = once(), time.monotonic()
            for _ in range(2):
                assert not node.CommitHold(hold_id=held, timeout=60, **key).pending_shards
            waits.append(time.monotonic() - start)
        first.CancelHold(hold_id=held)
        assert refusal(first.GetInsights, timeout=3, **eve) not in (None, "NOT_FOUND")
    print("# commits took", *(f"{each:.2f}" for each in waits), "s")
    assert 0.5 < waits[0] < 20, "the first commit waits for the shard, but not until its deadline"
    until(lambda: not refusal(first.GetInsights, timeout=1, **eve) and spend(first, **eve) == 60)
    assert len(first.ListOrders(**eve).orders) == 3


def main():
    cluster = Cluster(given())
    if os.environ["SOUK_STEP"] == "outage":
        run(checkout_works_while_the_buyers_shard_is_down, *cluster.nodes)
        return
    stock_up(cluster)
    run(the_next_request_sees_a_purchase_and_each_correction, cluster)
    run(a_first_order_discount_and_a_limit_hold_for_one_order, cluster)
    run(a_timeline_has_the_whole_person_until_the_erasure, cluster)
    run(a_merged_account_brings_its_orders_and_discounts, cluster)
    run(a_timeline_pages_through_many_links_and_a_long_history, cluster)
    run(every_order_is_one_purchase_across_splits_and_a_killed_leader, cluster)


if __name__ == "__main__":
    main()
