# SPDX-License-Identifier: Apache-2.0
"""The cases of split_sku.sh. SOUK_STEP names one. The first node is the one that is never split."""
import collections
import contextlib
import csv
import itertools
import json
import os
import pathlib
import random
import subprocess
import sys
import threading
import time

import grpc
from nodes import given, lines, once, run, until
from sample_shop import PLACEMENTS, SKUS, fill, shown

LONE, *NODES = given()
FOLDER = pathlib.Path(os.environ["SOUK_FOLDER"])
STATE = FOLDER / "acknowledged.json"
SKU_TABLE = 1
WARES = [f"W{number}" for number in range(24)]  # what the load sells
UNITS = 1_000_000
STREAM_BATCH = 8
STREAM_LIFE_S = 30


def souk(*words):
    done = subprocess.run([os.environ["SOUK_BIN"] + "/souk", "--address", sys.argv[3], *map(str, words)],
                          capture_output=True, text=True, timeout=500, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def sku_shards():
    return [shard.shard_id for shard in NODES[0].GetCluster().shards if shard.table == SKU_TABLE]


def listed(call, field, token="", **question):
    found = []
    while True:
        page = call(page_size=500, page_token=token, **question)
        found += getattr(page, field)
        token = page.next_page_token
        if not token:
            return found


def place(change):
    return f"{change.shard_id}/{change.log_index}/{change.log_sub}"


def history(movements):
    return sorted(movement.SerializeToString().hex() for movement in movements)


class Load:
    """Unary calls and hold streams are never retried, and any failure of theirs fails the test."""

    def __init__(self):
        self.state = json.loads(STATE.read_text())
        self.stop, self.lock, self.errors = threading.Event(), threading.Lock(), []

    def count(self, skus, units):
        with self.lock:
            for sku in skus:
                self.state["on_hand"][sku] += units

    def sell(self, node):
        stream, opened = node.StreamHolds(), time.monotonic()
        while not self.stop.wait(0.02):
            if time.monotonic() - opened > STREAM_LIFE_S:
                stream, opened = node.StreamHolds(), time.monotonic()
            cart = random.sample(WARES, 5)
            sold = node.CreateHold(lines=lines(cart)).hold.hold_id
            result = stream.ask("answers", requests=[dict(once(), lines=lines(cart))]).answers[0].result
            assert result.hold_id, result
            node.CommitHold(hold_id=sold)
            node.ReleaseHold(hold_id=result.hold_id)
            node.FulfilHold(hold_id=sold)
            self.count(cart, -1)
            self.state["holds"] += [sold] * 3 + [result.hold_id] * 2
            batch = node.BatchAdjustStock(requests=[
                dict(once(), adjustment={"sku_id": sku, "location_id": "a", "quantity": 2,
                                         "reason": "STOCK_REASON_RECEIPT"}) for sku in WARES[:9]])
            reasons = [each.status.reason for each in batch.results]
            assert reasons == [""] * 9, reasons
            # In a cluster, a node resends a write whose leader is slow or has changed.
            assert len(NODES) > 1 or not any(each.replayed for each in batch.results), "a split resent a batch"
            self.count(WARES[:9], 2)
            assert len(node.BatchGetSkus(sku_ids=WARES).skus) == len(WARES)

    def stream(self, node):
        """As a warehouse does: after a failure it resumes where the node says."""
        while not self.stop.is_set():
            stream, opened = node.StreamStockUpdates(), time.monotonic()
            try:
                last = stream.ask("opened", open={"source_id": "wms"}).last_sequence
                while time.monotonic() - opened < STREAM_LIFE_S:
                    if last >= self.state["sent"] and self.stop.wait(0.02):
                        return
                    numbers = range(last + 1, last + 1 + STREAM_BATCH)
                    self.state["sent"] = max(self.state["sent"], numbers[-1])
                    ack = stream.ask("ack", batch={"first_sequence": numbers[0], "updates": [
                        {"sku_id": WARES[number % len(WARES)], "location_id": "a", "delta": 1,
                         "reason": "STOCK_REASON_RECEIPT"} for number in numbers]})
                    assert not ack.failures, ack
                    last = ack.through_sequence
            except grpc.RpcError as error:
                assert error.code() == grpc.StatusCode.UNAVAILABLE, error
                self.state["reopened"] += 1

    def guarded(self, work, node):
        try:
            work(node)
        except Exception as error:  # noqa: BLE001
            self.errors.append(error)

    @contextlib.contextmanager
    def running(self, nodes):
        threads = [threading.Thread(target=self.guarded, args=[self.sell, node]) for node in nodes]
        threads.append(threading.Thread(target=self.guarded, args=[self.stream, nodes[-1]]))
        for thread in threads:
            thread.start()
        try:
            until(lambda: self.errors or len(self.state["holds"]) > 20)
            yield
            enough = len(self.state["holds"]) + 20
            until(lambda: self.errors or len(self.state["holds"]) > enough)
        finally:
            self.stop.set()
            for thread in threads:
                thread.join()
        assert not self.errors, self.errors
        STATE.write_text(json.dumps(self.state))


def first_token(watch):
    call = watch(changes_only=True)
    token = next(call).resume_token
    call.cancel()
    return token


def watched(watch, token, count):
    """The next `count` changes after the token. Resumes, as libsouk does."""
    changes = []
    while True:
        call = watch(resume_token=token)
        try:
            for message in call:
                changes += message.changes.changes
                token = message.resume_token
                if len(changes) >= count():
                    call.cancel()
                    return changes
        except grpc.RpcError as error:
            assert error.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED), error


def check_watches(state, movements, stock_changes, hold_changes):
    assert sorted(place(change.movement) for change in stock_changes) == sorted(map(place, movements))
    last = {}
    for movement in (change.movement for change in stock_changes):
        assert (movement.log_index, movement.log_sub) > last.get(movement.sku_id, (0, 0))
        last[movement.sku_id] = movement.log_index, movement.log_sub
    assert collections.Counter(change.hold.hold_id for change in hold_changes) == collections.Counter(state["holds"])


def recommends_as_the_lone_node(node):
    def ranked(each, **question):
        return [(item.sku_id, item.score) for item in shown(each, **question)]

    questions = [dict(about, placement=placement) for placement in PLACEMENTS.split()
                 for about in ({"customer_id": "c7"}, {"seeds": ["S3"]}, {"session_items": SKUS[4:7]})]
    with contextlib.suppress(AssertionError):  # partial until its subscriptions have caught up
        return all(ranked(node, **question) == ranked(LONE, **question) for question in questions)
    return False


def the_stock_and_its_history_are_whole():
    state, node = json.loads(STATE.read_text()), NODES[-1]
    streamed = collections.Counter(WARES[number % len(WARES)] for number in range(1, state["sent"] + 1))
    for sku in WARES:
        level = node.GetStockLevel(sku_id=sku, location_id="a").level
        assert (level.on_hand, level.held, level.committed) == (state["on_hand"][sku] + streamed[sku], 0, 0), level
    movements = listed(node.ListMovements, "movements")
    assert len(set(map(place, movements))) == len(movements)
    assert set(state["history"]) <= set(history(movements))
    for sku in WARES[:4]:
        own = listed(node.ListMovements, "movements", sku_id=sku)
        assert own[::-1] == [movement for movement in movements if movement.sku_id == sku]
        assert own[-1].before.on_hand == 0
        assert all(newer.before.on_hand == older.after.on_hand for newer, older in itertools.pairwise(own))
    souk("stock", "audit")
    souk("export", "stock", FOLDER / "stock.csv")
    with (FOLDER / "stock.csv").open() as exported:
        assert set(WARES) <= {row["sku_id"] for row in csv.DictReader(exported)}
    for each in NODES:
        until(lambda each=each: recommends_as_the_lone_node(each))
    state["history"] = history(movements)
    STATE.write_text(json.dumps(state))
    return state, [movement for movement in movements if place(movement) not in state["filled"]]


def history_watches_and_recommendations_are_unchanged():
    state, movements = the_stock_and_its_history_are_whole()
    check_watches(state, movements, watched(NODES[0].WatchStock, state["stock_token"], lambda: len(movements)),
                  watched(NODES[0].WatchHolds, state["hold_token"], lambda: len(state["holds"])))


def a_standalone_node_splits_twice_while_it_sells():
    node = NODES[0]
    for each in LONE, node:
        fill(each)
        for sku in WARES:
            each.UpsertSku(sku={"sku_id": sku, "name": sku})
            each.SetStock(sku_id=sku, location_id="a", on_hand=UNITS)
    filled, page = listed(node.ListMovements, "movements"), node.ListMovements(page_size=3)
    state = {"on_hand": dict.fromkeys(WARES, UNITS), "holds": [], "sent": 0, "reopened": 0,
             "history": history(filled), "filled": list(map(place, filled)),
             "stock_token": first_token(node.WatchStock), "hold_token": first_token(node.WatchHolds)}
    STATE.write_text(json.dumps(state))
    live, wanted = {}, {"WatchStock": float("inf"), "WatchHolds": float("inf")}

    def follow(name, token):
        live[name] = watched(getattr(node, name), token, lambda: wanted[name])

    watchers = [threading.Thread(target=follow, args=each, daemon=True)
                for each in (("WatchStock", state["stock_token"]), ("WatchHolds", state["hold_token"]))]
    for watcher in watchers:
        watcher.start()
    with Load().running([node] * 3):
        lower = json.loads(souk("shard", "split", 1, "-o", "json"))["lower_shard_id"]
        souk("shard", "split", lower)
    assert len(sku_shards()) == 6
    paged = [*page.movements, *listed(node.ListMovements, "movements", page.next_page_token)]
    assert history(paged) == history(listed(node.ListMovements, "movements"))
    state, movements = the_stock_and_its_history_are_whole()
    assert state["reopened"] > 0
    wanted.update(WatchStock=len(movements), WatchHolds=len(state["holds"]))
    for watcher in watchers:
        watcher.join(60)
    check_watches(state, movements, live["WatchStock"], live["WatchHolds"])


def a_manifest_grows_it_to_five_nodes_and_twelve_shards_while_it_sells():
    with Load().running(NODES):
        souk("apply", "-f", FOLDER / "cluster.yaml", "--wait", "--timeout", "450s")
    shards = [shard for shard in NODES[0].GetCluster().shards if shard.table in (1, 2)]
    assert len(sku_shards()) == 8 and [len(shard.replicas) for shard in shards] == [3] * 12
    history_watches_and_recommendations_are_unchanged()


def a_copy_of_the_store_is_whole_and_splits_again():
    the_stock_and_its_history_are_whole()
    with Load().running(NODES):
        souk("shard", "split", max(sku_shards()))
    the_stock_and_its_history_are_whole()


def on_a_copy_of_the_state(test):
    """What the test writes is not in the other copies of the store."""
    state = STATE.read_text()
    run(test)
    STATE.write_text(state)


{"standalone": lambda: run(a_standalone_node_splits_twice_while_it_sells),
 "unchanged": lambda: run(history_watches_and_recommendations_are_unchanged),
 "grow": lambda: run(a_manifest_grows_it_to_five_nodes_and_twelve_shards_while_it_sells),
 "copied": lambda: on_a_copy_of_the_state(a_copy_of_the_store_is_whole_and_splits_again)}[os.environ["SOUK_STEP"]]()
