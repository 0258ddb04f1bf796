# SPDX-License-Identifier: Apache-2.0
"""Three soukd with sessions as their evidence, and what an answer costs them, part by part."""
import time

from lib import Sample, Unavailable, threads

import souk_cluster
import souk_node

CUSTOMER_SHARDS = 4  # a power of two, as virtual buckets are
SETTLE_S = 2
STAGES = ("context", "tokens", "search", "rank")


class Scattered(souk_cluster.Cluster):
    def __init__(self, context, sessions, sold_out_percent):
        super().__init__(context, 0, "--customer-shards", CUSTOMER_SHARDS,
                         "--neighbours-candidates", 500, "--neighbours-kept", 100)
        self.sessions = sessions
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

    def counted(self):
        """What all nodes count, summed."""
        sums = {}
        for node in range(1, souk_cluster.NODES + 1):
            for metric in self.ask("node", node)["metrics"]:
                name, value = metric["name"], metric["value"]
                sums[name] = sums.get(name, 0) + value
                sums[f"{name}.sum"] = sums.get(f"{name}.sum", 0) + value * metric.get("mean_us", 0)
        return sums

    def parts(self, before, after, spent):
        """Per answer, warm-up included on both sides of the division."""
        def more(name):
            return after.get(name, 0) - before.get(name, 0)
        answers = max(more("souk_recommendations_total"), 1)
        found = {"frames": more("souk_peer_frames_total") / answers,
                 "forwarded": more("souk_calls_forwarded_total") / answers}
        found.update(threads.per_operation(spent, answers))
        found.update((f"stage_us_{stage}", more(f"souk_recommend_{stage}_us.sum") / answers)
                     for stage in STAGES)
        return {key: round(value, 2) for key, value in found.items()}

    def sample(self, seconds, *arguments):
        before, cpu = self.counted(), threads.cpu_us(self.processes)
        seen = self.on_all("souk-load", seconds, "--channels", 1, "--mix", "recommend", "--sessions",
                           self.sessions.queries, *arguments)
        parts = self.parts(before, self.counted(), threads.cpu_us(self.processes) - cpu)
        for one in seen:  # a busy machine may not let one of them answer in a second
            if one["failed"] or (one["ops"] and one["kinds"]["recommend"]["shown_mean"] < 1):
                raise Unavailable(f"{one['failed']} of {one['ops']} recommendations failed: {one['reasons']}")
        total = souk_cluster.total(seen, "ops_per_s")
        slowest = {key: max((one[key] for one in seen if one[key] is not None), default=None)
                   for key in ("p50_us", "p90_us", "p99_us")}
        return Sample(total.value, total.cpu_us, extra=parts, **slowest)

    def closed(self, clients):
        return lambda seconds: self.sample(
            seconds, "--clients", lambda place: len(range(place, clients, souk_cluster.NODES)))

    def open(self, rate):
        return lambda seconds: self.sample(seconds, "--rate", rate / souk_cluster.NODES, "--clients",
                                           souk_node.OPEN_CLIENTS)
