# SPDX-License-Identifier: Apache-2.0
"""The demo's step that scales a cluster by manifest, and what it shares with the tests."""
import contextlib
import json
import pathlib
import shutil
from collections.abc import Iterable, Iterator
from typing import Any

from tour_load import Load
from tour_node import Node, Souk, check, stop_all

ZONES = "abc"
APPLY_LIMIT_S = 300
SHARDS = "shards: {sku: 8, customer: 4}"


def zone_of(number: int) -> str:
    return ZONES[(number - 1) % len(ZONES)]


def write_manifest(work: pathlib.Path, numbers: Iterable[int], *settings: str) -> pathlib.Path:
    nodes = [f"    - {{name: n{number}, zone: {zone_of(number)}}}" for number in numbers]
    path = work / f"cluster-{len(nodes)}.yaml"
    path.write_text("\n".join(["apiVersion: souk.dev/v1", "kind: Cluster", "spec:",
                               *(f"  {setting}" for setting in settings), "  nodes:", *nodes, ""]))
    return path


def apply(souk: Souk, manifest: pathlib.Path) -> list[dict[str, Any]]:
    """Waits until the manifest is reached, checks the balance, and returns the nodes."""
    done = souk.ask("apply", "-f", manifest, "--wait", "--timeout", f"{APPLY_LIMIT_S}s",
                    limit_s=2 * APPLY_LIMIT_S)
    nodes: list[dict[str, Any]] = done["manifests"][0]["placement"]["nodes"]
    serving = [node for node in nodes if node["state"] == "serving"]
    even = ["sku_replicas", "customer_replicas"]
    if len(serving) > len(ZONES):
        even += ["sku_leaders", "customer_leaders"]
    else:
        check(sum(node["sku_leaders"] + node["customer_leaders"] > 0 for node in serving) == 1,
              f"every node has every shard, but several lead: {json.dumps(nodes)}")
    for key in even:
        # Each zone holds one copy of every shard, so replicas are even only within a zone.
        for zone in ZONES:
            counts = [node[key] for node in serving if "leaders" in key or node["zone"] == zone]
            check(not counts or max(counts) - min(counts) <= 1,
                  f"{key} are uneven: {json.dumps(nodes)}")
    return nodes


def extra_node(tour: Any, number: int) -> Node:
    data = tour.node.data.with_name(f"{tour.node.data.name}-scale-demo-{number}")
    return Node(tour.options.bin.absolute(), data, f"n{number}")


@contextlib.contextmanager
def retiring(tour: Any, extras: list[Node]) -> Iterator[None]:
    """Afterwards the cluster has three nodes. The others' data goes only once it is elsewhere."""
    try:
        yield
        if extras:
            apply(tour.node.souk, write_manifest(tour.work, (1, 2, 3)))
    finally:
        stop_all(extras)
    for node in extras:
        shutil.rmtree(node.data)


def resumed(tour: Any) -> contextlib.AbstractContextManager[None]:
    """Starts the nodes of a scaling step that was interrupted, since they may hold replicas."""
    extras = [node for number in (4, 5, 6) if (node := extra_node(tour, number)).data.exists()]
    for node in extras:
        node.launch("0")
    return retiring(tour, extras)


def unchanging(tour: Any) -> tuple[list[str], list[dict[str, Any]]]:
    """A recommendation and a SKU's ledger, neither of which the load touches."""
    items = tour.souk.ask("rec", "--placement", "similar", "--seed", tour.seed, "--count", 5,
                          "--budget", "2s")["items"]
    return [item["sku_id"] for item in items], tour.souk.ask("stock", "movements", tour.seed)["movements"]


def step_scale(tour: Any) -> None:
    """Scale to 5 nodes with 8 SKU and 4 customer shards, then to 6 nodes and back, while selling"""
    load = Load(tour.souk, tour.work)
    before = unchanging(tour)
    extras = [extra_node(tour, number) for number in (4, 5, 6)]
    seed = f"127.0.0.1:{tour.node.port('peer')}"
    tour.souk.ask("apply", "-f", write_manifest(tour.work, range(1, 6)))
    with retiring(tour, extras), load.running():
        for node in extras:
            tour.say(f"   $ soukd --dir EMPTY {' '.join(node.naming)} --join {seed}")
            node.launch("0", "--join", seed)
        for count in 5, 6, 3:
            manifest = write_manifest(tour.work, range(1, count + 1), SHARDS)
            tour.show("apply -f", manifest.name, "--wait")
            shares = (f"{node['name']} {node['sku_replicas'] + node['customer_replicas']}"
                      f"/{node['sku_leaders'] + node['customer_leaders']}"
                      for node in apply(tour.souk, manifest))
            tour.say(f"     shards held/led: {', '.join(shares)}")
    after = unchanging(tour)
    check(all(before) and after == before, f"the splits changed {before} to {after}")
    tour.souk.ask("stock", "audit")
    tour.say(f"   Meanwhile {load.summary()} succeeded.\n"
             "   Every unit is accounted for, and the watch saw each change exactly once.\n"
             "   Recommendations and the ledger's history are as before.")
