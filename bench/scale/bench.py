# SPDX-License-Identifier: Apache-2.0
"""What a node stores and computes on six nodes, beside three; see the README."""
import concurrent.futures
import statistics
import time
from collections.abc import Callable
from typing import Any

from lib import Case, Peer, Sample, Unavailable, threads
from lib.context import Context

TITLE = "state and write CPU per node on six nodes, beside three"
ROUNDS = 3

KEYS, EVENTS = 200_000, 200_000
TRIAL_SHARE = 100
RATE = 3000  # writes per second, over all nodes
MIX = "reserve=4,adjust=4,event=2"
ZONES = "abc"
LIMIT_S = 600
FLUSH_S = 35  # persist_interval_ms, and time to write
MIB = 1 << 20


class Cluster:
    """Loads three nodes, then scales to `count` by manifest."""

    def __init__(self, context: Context, count: int, share: int) -> None:
        self.context, self.keys, self.runs = context, KEYS // share, 0
        self.folder = context.folder / f"cluster-{count}"
        self.folder.mkdir()
        self.processes: list[Any] = []
        self.addresses: list[str] = []
        self.add("--sku-shards", "12", "--customer-shards", "8")
        self.seed = self.souk("cluster", "init")["peer_address"]
        self.scale(3)
        self.load(0, "--setup", "--events", EVENTS // share, "--seconds", 0.1, "--warmup", 0,
                  "--rate", 10)
        self.scale(count)

    def add(self, *options: str) -> None:
        name = f"n{len(self.processes) + 1}"
        process, port = self.context.node(self.folder / name, ("--name", name, *options))
        self.processes.append(process)
        self.addresses.append(f"127.0.0.1:{port}")

    def souk(self, *words: object) -> Any:
        command = [self.context.build / "bin" / "souk", "--address", self.addresses[0], *words]
        return self.context.run_json([*command, "-o", "json"], timeout_s=LIMIT_S)[0]

    def load(self, node: int, *options: object) -> Any:
        command = [self.context.build / "bin" / "souk-load", "--address", self.addresses[node]]
        return self.context.run_json([*command, "--keys", self.keys, *options], timeout_s=LIMIT_S)[0]

    def scale(self, count: int) -> None:
        nodes = ", ".join(f"{{name: n{node + 1}, zone: {ZONES[node % 3]}}}" for node in range(count))
        manifest = self.folder / "cluster.yaml"
        manifest.write_text(f"apiVersion: souk.dev/v1\nkind: Cluster\nspec: {{nodes: [{nodes}]}}\n")
        self.souk("apply", "-f", manifest)
        while len(self.processes) < count:
            self.add("--join", self.seed)
        self.souk("apply", "-f", manifest, "--wait", "--timeout", f"{LIMIT_S - 10}s")

    def disk(self) -> Sample:
        return per_node([sum(file.stat().st_size for file in node.glob("state/*.sst")) / MIB
                         for node in self.folder.glob("n*")])

    def memory(self) -> Sample:
        status = self.souk("status")
        return per_node([sum(shard["memory_bytes"] for shard in status["shards"]
                             for replica in shard["replicas"] if replica["node_id"] == node["node_id"])
                         / MIB for node in status["nodes"]])

    def write(self, seconds: float) -> Sample:
        """An open loop, of which each node receives an equal share."""
        count = len(self.processes)
        self.runs += 1

        def offer(node: int) -> Any:
            return self.load(node, "--rate", RATE / count, "--mix", MIX, "--seconds", seconds,
                             "--warmup", 0, "--channels", 1, "--clients", 512,
                             "--seed", self.runs * 100 + node)

        before = [threads.cpu_us([process]) for process in self.processes]
        with concurrent.futures.ThreadPoolExecutor(count) as pool:
            seen = list(pool.map(offer, range(count)))
        spent = [threads.cpu_us([process]) - was for process, was in zip(self.processes, before, strict=True)]
        if any(one["failed"] for one in seen):
            raise Unavailable(f"writes failed: {[one['reasons'] for one in seen]}")
        writes = sum(one["ops"] for one in seen)
        sample = per_node([node.total() / writes for node in spent])
        sample.cpu_us = sample.value * count
        sample.extra |= threads.per_operation(sum(spent[1:], spent[0]), writes * count)
        return sample


def per_node(values: list[float]) -> Sample:
    return Sample(statistics.mean(values), extra={"largest_node": round(max(values), 2)})


def measured(sample: Sample) -> Callable[[float], Sample]:
    return lambda _seconds: sample


def start(context: Context) -> list[Case]:
    trial = context.seconds * context.rounds <= 1
    with concurrent.futures.ThreadPoolExecutor() as pool:
        three, six = pool.map(lambda count: Cluster(context, count, TRIAL_SHARE if trial else 1), (3, 6))
    cases = [Case("state in memory per node", "MiB", measured(six.memory()),
                  [Peer("souk, three nodes", measured(three.memory()), bar="ratio <= 0.6")])]
    if not trial:
        time.sleep(FLUSH_S)
        cases.append(Case("state on disk per node", "MiB", measured(six.disk()),
                          [Peer("souk, three nodes", measured(three.disk()), bar="ratio <= 0.6")]))
    return [*cases, Case(f"CPU per node at {RATE} writes/s", "us/write", six.write,
                         [Peer("souk, three nodes", three.write, bar="ratio <= 0.7")])]
