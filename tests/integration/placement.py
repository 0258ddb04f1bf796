# SPDX-License-Identifier: Apache-2.0
"""The cases of readers.sh, sizes.sh and twenty_nodes.sh. They share the demo's nodes, load and checks."""
import concurrent.futures
import contextlib
import json
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "deploy/tour"))

from tour_load import Load
from tour_node import Node, Souk, check, stop_all

BIN = pathlib.Path(sys.argv[1]).absolute() / "bin"
WORK = pathlib.Path(tempfile.mkdtemp(prefix="souk-placement-"))
FLAGS = "--log-segment-bytes", str(2 << 20)
SMALL = "--memory-budget-bytes", str(256 << 20)
DIRECTORY = 1000000
VOTERS = {"n1": "", "n2": "", "n3": ""}
READERS = {"r1": "role: reader", "r2": "role: reader, group: g", "r3": "role: reader, group: g"}
SKUS = 300_000  # more than a small node has room for
EVENTS = 150_000
nodes = {}


def client(*names):
    return Souk(BIN, [nodes[name] for name in names])


def until(what, seen):
    deadline = time.monotonic() + 120
    while not seen():
        check(time.monotonic() < deadline, f"waited in vain for {what}")
        time.sleep(0.2)


def launch(name, *flags):
    nodes[name] = Node(BIN, WORK / name, name)
    nodes[name].launch("0", "--join", f"127.0.0.1:{nodes['n1'].port('peer')}", *FLAGS, *flags)


def add(names, *flags):
    for name in names:
        launch(name, *flags)
    for name in names:
        nodes[name].wait_until_ready()


def manifest(listed, *settings):
    lines = [f"    - {{name: {name}{', ' if more else ''}{more}}}" for name, more in listed.items()]
    path = WORK / "cluster.yaml"
    path.write_text("\n".join(["apiVersion: souk.dev/v1", "kind: Cluster", "spec:",
                               *(f"  {setting}" for setting in settings), "  nodes:", *lines, ""]))
    return path


def reach(listed, *settings):
    done = souk.ask("apply", "-f", manifest(listed, *settings), "--wait", "--timeout", "600s", limit_s=700)
    return {node["name"]: node for node in done["manifests"][0]["placement"]["nodes"]}


def placed():
    return {node["name"]: node for node in souk.status()["placement"]["nodes"]}


def replicas(node):
    return node["sku_replicas"] + node["customer_replicas"]


def data_shards():
    return [shard for shard in souk.status()["shards"] if shard["shard_id"] != DIRECTORY]


def metric(name, node):
    with urllib.request.urlopen(f"http://127.0.0.1:{nodes[node].port('admin')}/metrics") as page:
        return sum(float(line.split()[-1]) for line in page if line.startswith(f"{name} ".encode()))


def offer(name, *options):
    command = [BIN / "souk-load", "--address", nodes[name].address, "--warmup", "0", *map(str, options)]
    return json.loads(subprocess.run(command, check=True, timeout=600, stdout=subprocess.PIPE).stdout)


@contextlib.contextmanager
def frozen(name):
    nodes[name].process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        nodes[name].process.send_signal(signal.SIGCONT)


def replicas_agree_and_the_ledger_adds_up():
    for shard in souk.status()["shards"]:
        souk.ask("shard", "verify", shard["shard_id"])
    souk.ask("stock", "audit")


# --- Readers ---


def a_bad_role_group_or_size_is_refused_with_its_field():
    for listed, setting, cause in (
            ({**VOTERS, "r1": "role: writer"}, "paused: false", "voter or reader"),
            ({**VOTERS, "r1": "group: g"}, "paused: false", "only readers form groups"),
            ({**VOTERS, "n3": "role: reader"}, "paused: false", "not readers"),
            (VOTERS, "shards: {maxBytes: 4 gigs}", "such as 512Mi"),
            (VOTERS, "shards: {maxBytes: 4096}", "at least 16 MiB")):
        code, _, talk = souk.run("diff", "-f", manifest(listed, setting), output="table")
        check(code > 1 and cause in talk and "cluster.yaml:" in talk, f"{code}: {talk}")


def each_group_of_readers_holds_every_shard_once_and_never_votes():
    _, shown, _ = souk.run("diff", "-f", manifest(VOTERS | READERS), output="table")
    check("+ node: {name: r2, role: reader, group: g}" in shown and "add_replica" in shown, shown)
    souk.ask("apply", "-f", manifest(VOTERS | READERS))
    add(READERS)
    done = reach(VOTERS | READERS)
    check([replicas(done[name]) for name in (*VOTERS, *READERS)] == [6, 6, 6, 6, 3, 3], f"{done}")
    readers = {done[name]["node_id"] for name in READERS}
    for shard in souk.status()["shards"]:
        for replica in shard["replicas"]:
            check((replica["role"] == "learner") == (replica["node_id"] in readers), f"{shard}")
    _, shown, _ = souk.run("status", output="table")
    check("reader" in shown and "(reads)" in shown, shown)


def recommend(name, seed):
    return client(name).ask("rec", "--placement", "similar", "--seed", seed, "--count", 3, "--budget", "2s")


def a_reader_serves_what_was_just_written_without_asking_outside_its_group():
    souk.ask("location", "put", "shop")
    for number in range(6):
        souk.ask("sku", "put", f"MUG-{number}", "--name", f"red mug {number}", "--brand", "mugs")
        souk.ask("stock", "set", f"MUG-{number}", "shop", 5)
    expected = [item["sku_id"] for item in recommend("n1", "MUG-0")["items"]]
    check(len(expected) == 3, f"{expected}")
    for name in READERS:
        check([item["sku_id"] for item in recommend(name, "MUG-0")["items"]] == expected, name)
    souk.ask("stock", "set", expected[0], "shop", 0)
    for name in READERS:
        check(expected[0] not in [item["sku_id"] for item in recommend(name, "MUG-0")["items"]], name)
    offer("n1", "--keys", 100, "--setup", "--events", 1000, "--seconds", 0.1, "--rate", 10)
    before = {name: metric("souk_calls_from_elsewhere_total", name) for name in nodes}
    asked = sum(offer(name, "--keys", 100, "--mix", "recommend", "--seconds", 2, "--clients", 8,
                      "--budget-ms", 2000)["ops"] for name in ("r1", "r2"))
    served = {name: metric("souk_calls_from_elsewhere_total", name) - before[name] for name in nodes}
    # The voters still serve subscriptions, reports and hedges.
    check(served["r1"] == 0 and served["r3"] > 4 * sum(served[name] for name in VOTERS), f"{asked}: {served}")


def searches_under_way_at_a_reader_that_freezes_go_to_the_voters():
    """There are more of them than the budget for hedges allows."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        before = metric("souk_recommendations_partial_total", "r2"), metric("souk_calls_from_elsewhere_total", "r3")
        load = pool.submit(offer, "r2", "--keys", 100, "--mix", "recommend", "--seconds", 3, "--clients", 200,
                           "--budget-ms", 1000)
        until("searches at r3", lambda: metric("souk_calls_from_elsewhere_total", "r3") > before[1] + 500)
        with frozen("r3"):
            load.result()
    partial = metric("souk_recommendations_partial_total", "r2") - before[0]
    check(partial == 0, f"{partial} recommendations had partial coverage")


def a_frozen_reader_stops_no_write_no_split_and_no_finalizing():
    with frozen("r1"):
        souk.ask("apply", "-f", manifest(VOTERS | READERS, "shards: {sku: 5, customer: 3}"))
        until("two splits", lambda: len(data_shards()) == 8)
        souk.ask("cluster", "finalize")
    done = reach(VOTERS | READERS)
    check(replicas(done["r1"]) == replicas(done["r2"]) + replicas(done["r3"]) == 8, f"{done}")


def a_reader_without_voters_stays_unready():
    with frozen("n1"), frozen("n2"), frozen("n3"):
        until("r1 to have no quorum", lambda: metric("souk_ready", "r1") == 0)
        for _ in range(40):
            check(metric("souk_ready", "r1") == 0, "r1 is ready again")
            time.sleep(0.2)
    for node in nodes.values():
        node.wait_until_ready()


def a_group_takes_over_from_a_dead_reader_and_roles_can_change():
    nodes["r3"].kill()
    souk.ask("apply", "-f", manifest(VOTERS | READERS, "deadAfter: 10s"))
    until("r3 to count as dead", lambda: placed()["r3"]["state"] == "dead")
    done = reach(VOTERS | READERS, "deadAfter: 10s")
    check(replicas(done["r2"]) == 8, f"{done}")
    done = reach({**VOTERS, "n3": "role: reader", "r1": ""})
    check(sorted(done) == ["n1", "n2", "n3", "r1"], f"{done}")
    roles = {replica["role"] for shard in souk.ask("status")["shards"] if shard["table"] == "sku"
             for replica in shard["replicas"] if replica["node_id"] == done["r1"]["node_id"]}
    check(roles == {"voter"} and done["n3"]["sku_leaders"] == 0, f"{roles}, {done}")
    reach(VOTERS)
    stop_all([nodes.pop(name) for name in READERS])


# --- Sizes ---


def fill():
    offer("n1", "--keys", SKUS, "--setup", "--seconds", 0.1, "--rate", 10)
    until("the memory gauges", lambda: metric("souk_memory_fixed_bytes", "n1") > 120 << 20)


def a_small_node_cannot_join_a_cluster_without_a_manifest():
    launch("small", *SMALL)
    refused = nodes.pop("small")
    check(refused.process.wait(60) != 0 and "raise memory_budget_bytes" in refused.log_end(), refused.log_end())


def large_shards_are_split_and_the_manifest_stays_the_same():
    settings = "replicationFactor: 1", "shards: {sku: 4, maxBytes: 24Mi}"
    _, _, talk = souk.run("apply", "-f", manifest({"n1": ""}, *settings), "--wait", "--timeout", "600s", output="table",
                          limit_s=700)
    check("steps left: 0, shards changing: 0; waiting for the split" not in talk, talk)
    reach({"n1": ""}, *settings)
    sizes = [shard["memory_bytes"] >> 20 for shard in data_shards()]
    check(len(sizes) >= 10 and max(sizes) <= 26, f"{sizes}")
    check(souk.run("diff", "-f", manifest({"n1": ""}, *settings))[0] == 0, "the manifest differs")


def expect_refusal(name, listed):
    add([name], *SMALL)
    path = manifest(listed, "replicationFactor: 1")
    until("a preview of the refusal",
          lambda: f"because node {name} is refused a replica" in souk.run("diff", "-f", path, output="table")[1])
    souk.ask("apply", "-f", path)
    until("the refusal", lambda: souk.status()["placement"]["waiting_for"].startswith("room on node"))
    code, _, talk = souk.run("apply", "-f", path, "--wait", "--timeout", "2s", output="table")
    check(code == 1 and f"room on node {name}: shard" in talk, talk)
    check(f"node {name} is refused a replica" in souk.run("status", output="table")[1], "no reason shown")
    node = placed()[name]
    check(0 < replicas(node) < len(data_shards()), f"{node}")
    check(metric("souk_memory_full", name) == 0, f"{name} is full")
    check(client(name).status()["skus"] == SKUS, "SKUs are missing")


def a_small_reader_is_refused_what_does_not_fit():
    expect_refusal("r1", {"n1": "", "r1": "role: reader"})


def it_causes_no_eviction_although_it_has_no_room_for_evidence():
    """Its own share of evidence is 5% of its budget. The pause keeps the replicas on it."""
    reach({"n1": "", "r1": "role: reader"}, "replicationFactor: 1", "paused: true")
    check(placed()["r1"]["customer_replicas"] == 2, "it has no evidence")
    offer("n1", "--keys", 20_000, "--setup", "--events", EVENTS, "--seconds", 0.1, "--rate", 10)
    nodes["r1"].stop()
    nodes["r1"].start(*FLAGS, *SMALL)
    time.sleep(3)  # for its allowances
    evidence = metric("souk_memory_evidence_bytes", "n1")
    check(evidence > 20 << 20 and metric("souk_evidence_evicted_total", "n1") == 0, f"{evidence} bytes are left")


def a_small_voter_is_refused_what_does_not_fit():
    expect_refusal("n2", {"n1": "drain: true", "n2": ""})


# --- Twenty nodes ---


def twenty_nodes_reach_a_manifest():
    listed = {f"n{number}": f"zone: z{number % 4}" for number in range(1, 17)}
    listed |= {f"r{number}": f"role: reader, group: g{number % 2}" for number in range(1, 5)}
    souk.ask("apply", "-f", manifest(listed))
    add([name for name in listed if name not in nodes])
    done = reach(listed)
    for name in listed:
        share = done[name]["sku_replicas"], done[name]["customer_replicas"]
        check(share in ({(6, 2)} if name[0] == "r" else {(2, 0), (2, 1), (3, 0), (3, 1)}), f"{done[name]}")
    check(client("n16", "r4").run("status")[0] == 0, "the cluster is not healthy")


def they_shrink_to_three():
    check(sorted(reach(VOTERS)) == list(VOTERS), "nodes are left")


def run(case):
    case()
    print("ok -", case.__name__.replace("_", " "), flush=True)


@contextlib.contextmanager
def cluster(sku_shards, customer_shards):
    try:
        nodes["n1"] = Node(BIN, WORK / "n1", "n1")
        nodes["n1"].start("--sku-shards", str(sku_shards), "--customer-shards", str(customer_shards), *FLAGS)
        nodes["n1"].souk.ask("cluster", "init")
        yield client("n1")
    except BaseException:
        print(f"logs are kept in {WORK}", file=sys.stderr)
        raise
    finally:
        stop_all(list(nodes.values()))
        nodes.clear()
        for data in WORK.iterdir():
            shutil.rmtree(data, ignore_errors=True)


def under_load(through, *cases):
    load = Load(through, WORK)
    with load.running():
        for case in cases:
            run(case)
    print(f"ok - nothing failed, was lost or was doubled in {load.summary()}")


if sys.argv[2] == "twenty":
    with cluster(12, 4) as souk:
        add(("n2", "n3"))
        reach(VOTERS)
        under_load(client(*VOTERS), twenty_nodes_reach_a_manifest, replicas_agree_and_the_ledger_adds_up,
                   they_shrink_to_three)
elif sys.argv[2] == "readers":
    with cluster(4, 2) as souk:
        add(("n2", "n3"))
        reach(VOTERS)
        run(a_bad_role_group_or_size_is_refused_with_its_field)
        under_load(client(*VOTERS), each_group_of_readers_holds_every_shard_once_and_never_votes)
        run(a_reader_serves_what_was_just_written_without_asking_outside_its_group)
        run(searches_under_way_at_a_reader_that_freezes_go_to_the_voters)
        under_load(client("r2"), a_frozen_reader_stops_no_write_no_split_and_no_finalizing)
        run(replicas_agree_and_the_ledger_adds_up)
        run(a_reader_without_voters_stays_unready)
        under_load(client("n1", "n2"), a_group_takes_over_from_a_dead_reader_and_roles_can_change)
else:
    with cluster(4, 2) as souk:
        fill()
        run(a_small_node_cannot_join_a_cluster_without_a_manifest)
        run(large_shards_are_split_and_the_manifest_stays_the_same)
        run(a_small_reader_is_refused_what_does_not_fit)
        run(it_causes_no_eviction_although_it_has_no_room_for_evidence)
        run(a_small_voter_is_refused_what_does_not_fit)
shutil.rmtree(WORK)
