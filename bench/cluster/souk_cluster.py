# SPDX-License-Identifier: Apache-2.0
"""Three soukd on loopback: each leads its share of the shards, and each has its share of the
clients."""
import collections
import concurrent.futures
import json
import pathlib
import subprocess
import tempfile
import time

from lib import Sample, Unavailable, threads

NODES = 3
SETTLE_S = 60
POLL_S = 0.05
COUNTED = {"entries": "souk_entries_applied_total", "commands": "souk_commands_applied_total",
           "syncs": "souk_log_batches_total", "frames": "souk_peer_frames_total",
           "forwarded": "souk_calls_forwarded_total"}
TABLES = ("sku", "customer")


class Cluster:
    """With `keys` SKUs in stock; 0: the caller fills it. `options` are the first node's."""

    def __init__(self, context, keys, *options, sku_shards=NODES):
        self.context, self.keys = context, keys
        self.bin = context.build / "bin"
        for program in ("soukd", "souk", *(("souk-load", "bench_stock") if keys else ())):
            if not (self.bin / program).exists():
                raise Unavailable(f"{self.bin / program} is not built")
        self.processes, self.addresses = [], []
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="souk-", dir=context.folder))
        self.runs = 0
        self.warmup_s = min(0.5, context.seconds / 4)
        self.add("--sku-shards", sku_shards, *options)
        joined = self.ask("cluster", "init")["peer_address"]
        for _ in range(1, NODES):
            self.add("--join", joined)
        self.wait_until("every node has every shard", self.is_whole)
        self.place_leaders()
        if keys:
            self.context.run_json([self.bin / "souk-load", "--address", self.addresses[0], "--setup",
                                   "--keys", keys, "--seconds", "0.1", "--warmup", "0"], timeout_s=300)

    def add(self, *options):
        process, port = self.context.node(self.folder / str(len(self.processes) + 1), options)
        self.processes.append(process)
        self.addresses.append(f"127.0.0.1:{port}")

    def restart(self, place):
        """A node that was killed comes back at its port."""
        self.processes[place].wait()
        port = self.addresses[place].rpartition(":")[2]
        self.processes[place], _ = self.context.node(self.folder / str(place + 1), ("--port", port))

    def ask(self, *words, may_fail=False):
        """`souk status` ends with 3 while a node is not ready, and has told all the same."""
        done = subprocess.run([str(self.bin / "souk"), "--address", ",".join(self.addresses),
                               *map(str, words), "-o", "json"],
                              capture_output=True, text=True, check=False)
        if may_fail and done.returncode != 0:
            return None
        if done.returncode not in (0, 3) or not done.stdout:
            raise Unavailable(f"souk {' '.join(map(str, words))}: {done.stderr.strip()[-300:]}")
        return json.loads(done.stdout)

    def wait_until(self, what, is_so):
        deadline = time.monotonic() + SETTLE_S
        while not is_so(self.ask("status")):
            if time.monotonic() > deadline:
                raise Unavailable(f"not within {SETTLE_S} s: {what}")
            time.sleep(POLL_S)

    @staticmethod
    def is_whole(status):
        return all(shard["from_leader"] and len(shard["replicas"]) == NODES and
                   all(replica["role"] == "voter" and replica["active"] and replica["lag"] == 0
                       for replica in shard["replicas"]) for shard in status["shards"])

    def place_leaders(self):
        status = self.ask("status")
        nodes = [node["node_id"] for node in status["nodes"]]
        wanted = {}
        for table in TABLES:
            shards = [shard["shard_id"] for shard in status["shards"] if shard["table"] == table]
            if len(shards) > 1:
                wanted.update((shard_id, nodes[place % NODES]) for place, shard_id in enumerate(shards))

        def is_spread(seen):
            return all(shard["leader_node_id"] == wanted.get(shard["shard_id"], shard["leader_node_id"])
                       for shard in seen["shards"])
        for shard_id, node_id in wanted.items():
            self.ask("shard", "transfer", shard_id, node_id)
        self.wait_until("each node leads its shards", is_spread)

    def on_all(self, program, seconds, *arguments, everywhere=False, most=None):
        """The program once for each node, all at the same time: what each of them printed. Each
        counts its own CPU time and that of its node, so that together they count everything.
        `everywhere`: each is given all addresses, not only its node's. `most` limits their number."""
        self.runs += 1
        nodes = len(self.addresses)

        def one(place):
            keys = ["--keys", self.keys] if self.keys else []
            address = ",".join(self.addresses) if everywhere else self.addresses[place]
            command = [self.bin / program, "--address", address, *keys,
                       "--seconds", seconds, "--warmup", self.warmup_s,
                       "--seed", self.runs * nodes + place, "--server", self.processes[place].pid]
            return self.context.run_json([*command, *(argument(place) if callable(argument) else argument
                                                      for argument in arguments)],
                                         timeout_s=seconds + 120)[0]
        with concurrent.futures.ThreadPoolExecutor(nodes) as pool:
            return list(pool.map(one, range(nodes)[:most]))

    def counted(self):
        """The metrics of all nodes, summed."""
        sums = collections.Counter()
        for node in range(1, len(self.addresses) + 1):
            for metric in self.ask("node", node)["metrics"]:
                sums[metric["name"]] += metric["value"]
                sums[f"{metric['name']}.sum"] += metric["value"] * metric.get("mean_us", 0)
        return sums

    def by_stage(self, run):
        """Adds the nodes' CPU per operation by kind of thread, with all that they do afterwards,
        and what they counted."""
        def staged(seconds):
            counted = self.counted()
            before = threads.cpu_us(self.processes)
            sample = run(seconds)
            threads.await_quiet(self.context, self.processes)
            operations = max(sample.value * (seconds + self.warmup_s), 1)
            sample.extra = threads.per_operation(threads.cpu_us(self.processes) - before, operations)
            counted = self.counted() - counted
            sample.extra.update((key, round(counted[name] / operations, 2)) for key, name in COUNTED.items())
            return sample
        return staged

    def reserve(self, clients, choice, batch=1, options=()):
        """So many calls under way, a third of them from each client process. Single requests go to
        their shard's leader; batches and streams stay with one node."""
        def run(seconds):
            seen = self.on_all("souk-load", seconds, "--channels", 1, "--clients",
                               lambda place: len(range(place, clients, NODES)),
                               "--choice", choice, "--batch", batch, *options,
                               everywhere=batch == 1 and "--stream" not in options)
            failed = [one for one in seen if one["failed"]]
            if failed:
                raise Unavailable(f"{failed[0]['failed']} reservations failed: {failed[0]['reasons']}")
            return total(seen, "ops_per_s")
        # With --lines the clients first look up the shards of their SKUs, which the stages would include.
        return run if "--lines" in options else self.by_stage(run)

    def updates(self, batch):
        """A warehouse at each node, all of them with news of all SKUs."""
        def run(seconds):
            seen = self.on_all("bench_stock", seconds, "--source", "warehouse-{}".format, "--kind",
                               "absolute", "--batch", batch)
            refused = sum(one["refused"] for one in seen)
            if refused:
                raise Unavailable(f"{refused} updates were refused")
            return total(seen, "updates_per_s")
        return self.by_stage(run)


def total(seen, key):
    value = sum(one[key] for one in seen)
    return Sample(value, sum(one[key] * (one["cpu_us"] or 0) for one in seen) / value if value else None)
