# SPDX-License-Identifier: Apache-2.0
"""A cluster with sessions as its evidence, and what a response costs it, part by part."""
import statistics
import time

from lib import Sample, Unavailable, threads

import souk_cluster
import souk_node

CUSTOMER_SHARDS = 4  # a power of two, as virtual buckets are
SETTLE_S = 2
SCALE_S = 300
ZONES = "abc"
STAGES = ("context", "tokens", "search", "rank")


class Scattered(souk_cluster.Cluster):
    """Three nodes, or more that share the same shards at replication factor 3, or read them."""

    def __init__(self, context, sessions, sold_out_percent, nodes=souk_cluster.NODES, readers=0):
        super().__init__(context, 0, "--customer-shards", CUSTOMER_SHARDS)
        self.sessions = sessions
        self.peaks = []
        if nodes + readers > souk_cluster.NODES:
            self.scale(nodes, readers)
        address = ",".join(self.addresses)
        for kind, path, *options in (
                ("sessions", sessions.evidence, "--end", souk_node.END),
                ("stock", souk_node.sold_out(sessions, sold_out_percent))):
            seen, _ = context.run_json([self.bin / "souk", "--address", address, "-o", "json", "import",
                                        kind, path, *options], timeout_s=1800)
            if seen["rejected"]:
                raise Unavailable(f"souk import {kind} refused {seen['rejected']} rows")
        self.wait_until("every node has everything", self.is_whole)
        time.sleep(min(SETTLE_S, context.seconds))

    def add(self, *options):
        super().add("--name", f"n{len(self.processes) + 1}", "--neighbours-candidates", 500,
                    "--neighbours-kept", 100, *options)
        if "--join" in options:
            self.seed = options[-1]

    def scale(self, voters, readers):
        count = voters + readers
        roles = ["voter"] * voters + ["reader"] * readers
        nodes = ", ".join(f"{{name: n{node + 1}, zone: {ZONES[node % 3]}, role: {role}}}"
                          for node, role in enumerate(roles))
        manifest = self.folder / "cluster.yaml"
        manifest.write_text(f"apiVersion: souk.dev/v1\nkind: Cluster\nspec: {{nodes: [{nodes}]}}\n")
        self.ask("apply", "-f", manifest)
        while len(self.processes) < count:
            self.add("--join", self.seed)
        self.ask("apply", "-f", manifest, "--wait", "--timeout", f"{SCALE_S}s")

    @staticmethod
    def is_whole(status):
        data = [shard for shard in status["shards"] if shard["table"] in souk_cluster.TABLES]
        if len(status["nodes"]) == souk_cluster.NODES:
            return souk_cluster.Cluster.is_whole(status)
        voters = [{**shard, "replicas": [one for one in shard["replicas"] if not one["reader"]]} for shard in data]
        return (souk_cluster.Cluster.is_whole({"shards": voters}) and
                all(one["lag"] == 0 for shard in data for one in shard["replicas"]))

    def parts(self, before, after, spent):
        """Per answer, warm-up included on both sides of the division."""
        def more(name):
            return after.get(name, 0) - before.get(name, 0)
        answers = max(more("souk_recommendations_total"), 1)
        found = {"full_coverage_percent": 100 - 100 * more("souk_recommendations_partial_total") / answers,
                 "frames": more("souk_peer_frames_total") / answers,
                 "read_rounds": more("souk_read_rounds_total") / answers,
                 "forwarded": more("souk_calls_forwarded_total") / answers}
        found.update(threads.per_operation(spent, answers))
        found.update((f"stage_us_{stage}", more(f"souk_recommend_{stage}_us.sum") / answers)
                     for stage in STAGES)
        return {key: round(value, 3) for key, value in found.items()}

    def sample(self, seconds, *arguments):
        before, cpu = self.counted(), threads.cpu_us(self.processes)
        seen = self.on_all("souk-load", seconds, "--channels", 1, "--mix", "recommend", "--sessions",
                           self.sessions.queries, *arguments)
        parts = self.parts(before, self.counted(), threads.cpu_us(self.processes) - cpu)
        for one in seen:  # a busy machine may not let one of them answer in a second
            empty = one["ops"] and one["kinds"]["recommend"]["shown_mean"] < 1
            if one["failed"] or (empty and "--budget-ms" not in arguments):  # then coverage tells
                raise Unavailable(f"{one['failed']} of {one['ops']} recommendations failed: {one['reasons']}")
        total = souk_cluster.total(seen, "ops_per_s")
        slowest = {key: max((one[key] for one in seen if one[key] is not None), default=None)
                   for key in ("p50_us", "p90_us", "p99_us")}
        return Sample(total.value, total.cpu_us, extra=parts, **slowest)

    def closed(self, clients):
        def run(seconds):
            sample = self.sample(seconds, "--clients",
                                 lambda place: len(range(place, clients, len(self.addresses))))
            self.peaks.append(sample.value)
            return sample
        return run

    def half_of_peak(self):
        """Of the closed-loop rounds so far."""
        return max(statistics.median(self.peaks) / 2, len(self.addresses))

    def open(self, budget_ms):
        return lambda seconds: self.sample(seconds, "--rate", self.half_of_peak() / len(self.addresses),
                                           "--clients", souk_node.OPEN_CLIENTS, "--budget-ms", budget_ms)
