# SPDX-License-Identifier: Apache-2.0
"""The cases of split.sh. SOUK_STEP names one. The first node is the one that is never split."""
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import threading
import time
import uuid

import grpc
from nodes import frozen, given, once, run, until
from sample_shop import PLACEMENTS, SKUS, fill, shown

LONE, *NODES = given()
FOLDER = pathlib.Path(os.environ["SOUK_FOLDER"])
STATE = FOLDER / "acknowledged.json"
CUSTOMER_TABLE = 2
IMPORTED = 40


def souk(node, *words):
    address = sys.argv[3 + 2 * NODES.index(node)]
    return subprocess.Popen([os.environ["SOUK_BIN"] + "/souk", "--address", address, *map(str, words)],
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def succeeds(process):
    output = process.communicate(timeout=300)[0]
    assert process.returncode == 0, output
    return output


def customer_shards(node):
    return [shard for shard in node.GetCluster().shards if shard.table == CUSTOMER_TABLE]


def searches(count):
    """Events of as many visitors, which change no recommendation."""
    return [{"event_id": uuid.uuid4().hex, "visitor_id": uuid.uuid4().hex, "kind": "EVENT_KIND_SEARCH"}
            for _ in range(count)]


@contextlib.contextmanager
def load():
    """Nothing is retried, and any failure fails the test."""
    state = json.loads(STATE.read_text())
    stop, errors, slowest = threading.Event(), [], [0.0]

    def write(node):
        stream = node.StreamEvents()
        opened = time.monotonic()
        while not stop.is_set():
            began = time.monotonic()
            if began - opened > 30:
                stream, opened = node.StreamEvents(), began
            name = uuid.uuid4().hex
            assert node.UpsertCustomer(customer={"customer_id": name}).created
            assert node.GetCustomer(customer_id=name).customer.customer_id == name
            state["customers"].append(name)
            # A node without a replica is partial until it has subscribed to the children.
            assert shown(node, coverage=int(len(NODES) == 1), placement="buy-again", customer_id="c7")
            for send in node.RecordEvents, stream.ask:
                events = searches(6)
                answer = send(events=events)
                assert not answer.failures and answer.stored + answer.duplicates == 6, answer
                state["events"].extend(event["event_id"] for event in events)
            slowest[0] = max(slowest[0], time.monotonic() - began)
            time.sleep(0.02)

    def guarded(node):
        try:
            write(node)
        except (AssertionError, grpc.RpcError) as error:
            errors.append(error)

    threads = [threading.Thread(target=guarded, args=[node]) for node in NODES * (3 if len(NODES) == 1 else 1)]
    for thread in threads:
        thread.start()
    try:
        yield
        time.sleep(0.5)
    finally:
        stop.set()
        for thread in threads:
            thread.join()
    assert not errors, errors
    STATE.write_text(json.dumps(state))
    print(f"# {len(state['customers'])} rounds so far, the slowest took {slowest[0]:.2f} s")


def imported(node):
    stream = node.ImportRows()
    stream.ask("opened", open={"import_id": "searches"})
    rows = [{"line": line, "event": {"visitor_id": f"v{line}", "kind": "EVENT_KIND_SEARCH"}}
            for line in range(1, IMPORTED + 1)]
    return stream.ask("ack", batch={"rows": rows})


def listed(call, field, token=""):
    found = []
    while True:
        page = call(page_size=200, page_token=token)
        found += getattr(page, field)
        token = page.next_page_token
        if not token:
            return found


def recommends_as_the_lone_node(node):
    questions = [dict(about, placement=placement) for placement in PLACEMENTS.split()
                 for about in ({"customer_id": "c7"}, {"seeds": ["S3"]}, {"session_items": SKUS[4:7]})]
    with contextlib.suppress(AssertionError):  # partial until its subscriptions have caught up
        return all(shown(node, **question) == shown(LONE, **question) for question in questions)
    return False


def nothing_is_lost_doubled_or_ranked_otherwise():
    state = json.loads(STATE.read_text())
    events = [event.event_id for event in listed(NODES[-1].ListEvents, "events") if event.event_id]
    assert len(events) == len(set(events)) == len(state["events"]) + state["shop"]
    assert set(state["events"]) <= set(events)
    customers = [customer.customer_id for customer in listed(NODES[-1].ListCustomers, "customers")]
    assert sorted(customers) == sorted(state["customers"])
    assert imported(NODES[0]).duplicates == IMPORTED
    for node in NODES:
        until(lambda node=node: recommends_as_the_lone_node(node))


def a_standalone_node_splits_under_load():
    node = NODES[0]
    fill(LONE)
    fill(node)
    assert imported(node).applied == IMPORTED
    request = dict(once(), customer={"customer_id": "ada"})
    etag = node.UpsertCustomer(**request).customer.etag
    STATE.write_text(json.dumps({"customers": ["ada"], "events": [], "shop": 800}))
    before = listed(node.ListEvents, "events")
    page = node.ListEvents(page_size=500)
    with load():
        first = succeeds(souk(node, "shard", "split", 5, "-o", "json"))
    assert json.loads(first) == {"shard_id": 5, "lower_shard_id": 6, "upper_shard_id": 7}, first
    assert succeeds(souk(node, "shard", "split", 5, "-o", "json")) == first
    assert node.UpsertCustomer(**request).customer.etag == etag
    rest = listed(node.ListEvents, "events", page.next_page_token)
    assert [event for event in [*page.events, *rest] if event in before] == before
    nothing_is_lost_doubled_or_ranked_otherwise()


def a_manifest_splits_on_five_nodes_under_load():
    with load():
        succeeds(souk(NODES[0], "apply", "-f", FOLDER / "cluster.yaml", "--wait", "--timeout", "250s"))
    assert [len(shard.replicas) for shard in customer_shards(NODES[0])] == [3] * 4
    nothing_is_lost_doubled_or_ranked_otherwise()
    for each in LONE, NODES[1]:
        each.EraseCustomer(customer_id="c3")
    state = json.loads(STATE.read_text())
    for node in NODES:
        until(lambda node=node: recommends_as_the_lone_node(node))
    state["shop"] -= 16
    STATE.write_text(json.dumps(state))


def logged(words):
    return sum(path.read_text().count(words) for path in FOLDER.glob("node[1-5].log"))


def a_split_waits_for_a_stopped_replica_and_survives_a_power_cut():
    shard, other = customer_shards(NODES[0])[:2]
    stopped = NODES[next(r.node_id for r in shard.replicas if r.node_id != shard.leader_node_id) - 1]
    running = next(node for node in NODES if node is not stopped)
    succeeds(souk(running, "shard", "split", other.shard_id))
    aborts = logged('phase="end"')
    with frozen(stopped):
        call = souk(running, "shard", "split", shard.shard_id)
        until(lambda: logged('phase="end"') > aborts)
        call.kill()
        call.wait()
        assert shard.shard_id in [each.shard_id for each in customer_shards(running)]
    commits = logged('phase="commit"')
    for _ in range(6000):
        if call.poll() is not None:
            call = souk(running, "shard", "split", shard.shard_id)
        if logged('phase="commit"') > commits:
            break
        time.sleep(0.01)
    for node in NODES:
        os.kill(node.pid, signal.SIGKILL)
    call.kill()
    assert logged('phase="commit"') > commits
    (FOLDER / "interrupted").write_text(str(shard.shard_id))


run({"standalone": a_standalone_node_splits_under_load,
     "unchanged": nothing_is_lost_doubled_or_ranked_otherwise,
     "grow": a_manifest_splits_on_five_nodes_under_load,
     "faults": a_split_waits_for_a_stopped_replica_and_survives_a_power_cut}[os.environ["SOUK_STEP"]])
