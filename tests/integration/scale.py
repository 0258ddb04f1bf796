# SPDX-License-Identifier: Apache-2.0
"""The cases of scale.sh. They share the demo's nodes, load and checks."""
import pathlib
import random
import shutil
import sys
import tempfile
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "deploy/tour"))

from tour_load import Load
from tour_node import Node, Souk, check, stop_all
from tour_scale import apply, write_manifest

BIN = pathlib.Path(sys.argv[1]).absolute() / "bin"
WORK = pathlib.Path(tempfile.mkdtemp(prefix="souk-scale-"))
FLAGS = "--log-segment-bytes", str(2 << 20)
SLOW_SNAPSHOTS = "--snapshot-bytes-per-s", "65536"
DIRECTORY = 1000000
nodes = {}


def client(*numbers):
    return Souk(BIN, [nodes[number] for number in numbers])


def until(what, seen):
    deadline = time.monotonic() + 120
    while not seen():
        check(time.monotonic() < deadline, f"waited in vain for {what}")
        time.sleep(0.2)


def add(*numbers, flags=()):
    for number in numbers:
        nodes[number] = Node(BIN, WORK / f"n{number}", f"n{number}")
        nodes[number].launch("0", "--join", f"127.0.0.1:{nodes[1].port('peer')}", *FLAGS, *flags)
    for number in numbers:
        nodes[number].wait_until_ready()


def gauge(name, numbers):
    total = 0
    for number in numbers:
        with urllib.request.urlopen(f"http://127.0.0.1:{nodes[number].port('admin')}/metrics") as page:
            total += sum(int(line.split()[1]) for line in page if line.startswith(f"{name} ".encode()))
    return total


def restart(*numbers):
    for number in numbers:
        nodes[number].launch(nodes[number].address.rpartition(":")[2], *FLAGS)
    for number in numbers:
        nodes[number].wait_until_ready()


def fill_sku_shards():
    """About 1 MB each. A new node needs over a minute for its six shards at the lowest rate limit."""
    catalog, chance = WORK / "catalog.csv", random.Random(1)
    rows = (f"filler-{number},Filler,{chance.randbytes(2000).hex()}\n" for number in range(3000))
    catalog.write_text("sku_id,name,padding\n" + "".join(rows))
    souk.ask("import", "catalog", catalog)


def moving():
    placement = souk.status()["placement"]
    return placement["changing_shard_ids"] and placement["steps_remaining"] > 0


def grows_to_six_although_the_planner_dies_midway():
    add(4, 5, 6, flags=SLOW_SNAPSHOTS)
    manifest = write_manifest(WORK, range(1, 7))
    souk.ask("apply", "-f", manifest)
    until("the moves to begin", moving)
    status = souk.status()
    leader = next(shard["leader_node_id"] for shard in status["shards"] if shard["shard_id"] == DIRECTORY)
    number = next(int(node["name"][1:]) for node in status["nodes"] if node["node_id"] == leader)
    nodes[number].kill()
    until("another planner", lambda: all(shard["from_leader"] for shard in souk.status()["shards"]))
    check(souk.status()["placement"]["steps_remaining"] > 0, "the new planner has no moves left")
    restart(number)
    for number in 4, 5, 6:  # lifts the rate limit
        until(f"n{number} to be safe to stop", lambda n=number: souk.run("cluster", "can-stop", f"n{n}")[0] == 0)
        stop_all([nodes[number]])
        restart(number)
    for node in apply(souk, manifest):
        check((node["sku_replicas"], node["customer_replicas"]) == (6, 4), f"{node}")
    until("souk_shards_led to sum to 20", lambda: gauge("souk_shards_led", range(1, 7)) == 20)


def lose_zone(lost, living):
    for number in lost:
        nodes[number].kill()
    until("a leader of every shard", lambda: all(shard["from_leader"] for shard in souk.status()["shards"]))
    until("every shard to count as under-replicated",
          lambda: gauge("souk_shards_under_replicated", living) == 20)
    before = sum(load.held.values())
    until("holds on every SKU", lambda: sum(load.held.values()) > before + 2 * len(load.skus))
    check(souk.run("status")[0] == 3, "status does not exit 3")
    restart(*lost)
    until("a healthy cluster", lambda: souk.run("status")[0] == 0)


def losing_a_zone_of_six_nodes_stops_no_shard():
    lose_zone((2, 5), (1, 3, 4, 6))


def shrinks_to_four_through_a_node_that_is_dropped():
    names = [node["name"] for node in apply(client(6), write_manifest(WORK, range(1, 5)))]
    check(sorted(names) == ["n1", "n2", "n3", "n4"], f"the nodes are {names}")
    stop_all([nodes[5], nodes[6]])


def losing_the_zone_with_half_of_four_nodes_stops_no_shard():
    lose_zone((1, 4), (2, 3))


def a_dead_node_is_replaced_and_used_again_when_it_returns():
    manifest = write_manifest(WORK, range(1, 5), "deadAfter: 10s")
    apply(souk, manifest)
    nodes[4].kill()
    until("n4 to count as dead", lambda: any(node["state"] == "dead" for node in souk.status()["nodes"]))
    apply(souk, manifest)
    check(not souk.status()["placement"]["under_replicated_shard_ids"], "a replica is missing")
    restart(4)
    until("n4 to serve", lambda: all(node["state"] == "serving" for node in souk.status()["nodes"]))
    check(len(apply(souk, manifest)) == 4, "a node is gone")


def replicas_agree_and_the_ledger_adds_up():
    for shard in souk.status()["shards"]:
        souk.ask("shard", "verify", shard["shard_id"])
    souk.ask("stock", "audit")


def run(case):
    case()
    print("ok -", case.__name__.replace("_", " "), flush=True)


try:
    nodes[1] = Node(BIN, WORK / "n1", "n1")
    nodes[1].start("--sku-shards", "12", "--customer-shards", "8", *FLAGS)
    nodes[1].souk.ask("cluster", "init")
    add(2, 3)
    souk = client(1, 2, 3)
    apply(souk, write_manifest(WORK, (1, 2, 3)))
    fill_sku_shards()
    load = Load(souk, WORK)
    with load.running():
        run(grows_to_six_although_the_planner_dies_midway)
        run(losing_a_zone_of_six_nodes_stops_no_shard)
        run(shrinks_to_four_through_a_node_that_is_dropped)
        run(losing_the_zone_with_half_of_four_nodes_stops_no_shard)
        run(a_dead_node_is_replaced_and_used_again_when_it_returns)
    print(f"ok - nothing failed, was lost or was doubled in {load.summary()}")
    run(replicas_agree_and_the_ledger_adds_up)
except BaseException:
    print(f"logs are kept in {WORK}", file=sys.stderr)
    raise
finally:
    stop_all(list(nodes.values()))
    for node in nodes.values():
        shutil.rmtree(node.data, ignore_errors=True)
shutil.rmtree(WORK)
