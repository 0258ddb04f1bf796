# SPDX-License-Identifier: Apache-2.0
"""The cases of triggers.sh. SOUK_STEP names one."""
import collections
import json
import os
import pathlib
import signal
import time

import grpc
from nodes import SKUS, given, lead_all, once, purchases, refusal, run
from souk.v1 import shard_pb2, shard_pb2_grpc

NODES = given()
STATE = pathlib.Path(os.environ["SOUK_FOLDER"]) / "triggers.json"
CUSTOMERS = [f"c{number}" for number in range(400)]  # more than a page of the scan and of the feed
CUSTOMER_TABLE = 2


def retried(call, **fields):
    for _ in range(100):
        try:
            return call(**fields)
        except grpc.RpcError:
            time.sleep(0.2)
    return call(**fields)


def configure(node, cap):
    retried(node.ApplyMerchandising, spec={
        "segments": [{"name": "odd", "when": "customer.attributes.odd = true AND customer.funnel_stage = CART"}],
        "triggers": {"abandoned_cart_duration": {"nanos": 1000000}, "scan_duration": {"nanos": 100000000},
                     "cap": {"count": cap}}})


def add_to_carts(node, sku, customers=CUSTOMERS):
    events = [dict(purchases(each, [sku])[0], kind="EVENT_KIND_CART_ADD") for each in customers]
    while retried(node.RecordEvents, events=events).failures:
        time.sleep(0.2)


class Watcher:
    """Resumes on the next node after any failure."""

    def __init__(self, nodes, token="", **options):
        self.nodes, self.token, self.options, self.stream = list(nodes), token, options, None

    def responses(self):
        deadline = time.monotonic() + 90
        while time.monotonic() < deadline:
            self.stream = self.stream or self.nodes[0].WatchTriggers(resume_token=self.token, **self.options)
            try:
                response = next(self.stream)
            except grpc.RpcError:
                self.stream, self.nodes = None, self.nodes[1:] + self.nodes[:1]
                time.sleep(0.2)
                continue
            self.token = response.resume_token
            yield response
        raise AssertionError("triggers are missing")

    def take(self, count):
        got = []
        for response in self.responses():
            got += response.triggers
            if len(got) >= count:
                break
        assert len({each.trigger_id for each in got}) == len(got) == count, len(got)
        return got


def ids(triggers):
    return sorted(each.trigger_id for each in triggers)


def one_each(triggers, newest):
    assert sorted(each.customer_id for each in triggers) == sorted(CUSTOMERS)
    assert {each.sku_ids[0] for each in triggers} == {newest}


def split(node):
    shard = next(each for each in node.GetCluster().shards if each.table == CUSTOMER_TABLE)
    retried(shard_pb2_grpc.ShardServiceStub(node.channel).SplitShard, timeout=90,
            request=shard_pb2.SplitShardRequest(shard_id=shard.shard_id))


def only_consenting_customers_get_triggers(node):
    node.UpsertLocation(location={"location_id": "a"})
    for sku in SKUS:
        node.UpsertSku(sku={"sku_id": sku})
        retried(node.SetStock, **once(), sku_id=sku, location_id="a", on_hand=int(sku != "S0"))
    for number, name in enumerate(CUSTOMERS):
        node.UpsertCustomer(customer={"customer_id": name, "consent": {"marketing_granted": True},
                                      "attributes": [{"name": "odd", "flag": number % 2 == 1}]})
    node.UpsertCustomer(customer={"customer_id": "silent"})
    assert NODES[2].GetCustomer(customer_id="c1").customer.consent.marketing_granted
    configure(node, 2)
    for sku in "S0", "S1":
        add_to_carts(node, sku, [*CUSTOMERS, "silent"])
    assert {tuple(each.sku_ids) for each in Watcher(NODES).take(400)} == {("S1",)}
    assert refusal(lambda: next(node.WatchTriggers(resume_token="nonsense"))) == "INVALID_ARGUMENT"


def watches_outlive_splits_and_leaders():
    live, late = Watcher(NODES), Watcher(NODES[1:], changes_only=True)
    first = live.take(400)
    assert not next(late.responses()).triggers
    before_splits = late.token
    split(NODES[1])
    lead_all(NODES[1], 1)
    add_to_carts(NODES[1], "S2")
    os.kill(NODES[0].pid, signal.SIGKILL)
    second = live.take(400)
    one_each(second, "S2")
    assert ids(late.take(400)) == ids(second) == ids(Watcher(NODES, before_splits).take(400))
    add_to_carts(NODES[1], "S3")  # beyond the cap
    STATE.write_text(json.dumps({"token": before_splits, "first": ids(first), "second": ids(second)}))


def the_cap_and_tokens_outlive_a_restart():
    state = json.loads(STATE.read_text())
    split(NODES[0])
    watcher = Watcher(NODES, state["token"])
    assert ids(watcher.take(400)) == state["second"]
    add_to_carts(NODES[0], "S4")
    configure(NODES[2], 3)
    one_each(watcher.take(400), "S4")
    everything = Watcher(NODES).take(1200)
    assert set(state["first"]) <= set(ids(everything))
    assert set(collections.Counter(each.customer_id for each in everything).values()) == {3}


def members_are_listed_across_shards(node):
    members, token = [], None
    while token != "":
        page = retried(node.ListSegmentMembers, segment="odd", page_size=50, page_token=token or "")
        members += page.customer_ids
        token = page.next_page_token
    assert sorted(members) == sorted(CUSTOMERS[1::2])


def main():
    step = os.environ["SOUK_STEP"]
    if step == "begin":
        run(only_consenting_customers_get_triggers, NODES[0])
    elif step == "faults":
        run(watches_outlive_splits_and_leaders)
    else:
        run(the_cap_and_tokens_outlive_a_restart)
        run(members_are_listed_across_shards, NODES[1])


if __name__ == "__main__":
    main()
