# SPDX-License-Identifier: Apache-2.0
"""Goodput of one node per second of its CPU, when clients send three times its peak and never back off.

The peak is what 96 callers get who wait for their responses. A write counts if it succeeds within
its deadline of two seconds. `offered` is the multiple of the peak that the client managed to send.

The cases "three nodes" count writes per second of wall time, from clients with libsouk's retries.
"""
import sys

from lib import Case, Peer, Sample
from lib.context import TOP, Context

sys.path.append(str(TOP / "bench" / "cluster"))
import souk_cluster

TITLE = "goodput under 3x overload: one node with plain gRPC stubs, three nodes with libsouk"
ROUNDS = 3
KEYS = 1000
OVERLOAD = 3
CALLERS = 96
DEADLINE_S = 2
BATCHES = (1, 50)


class Storm:
    """One node, and requests of one size."""

    def __init__(self, context: Context, batch: int) -> None:
        self.context, self.batch = context, batch
        self.process, port = context.node(context.folder / f"node-{batch}")
        self.address = f"127.0.0.1:{port}"
        context.run_json([context.build / "bin/souk-load", "--address", self.address, "--setup",
                          "--keys", KEYS, "--seconds", "0.1", "--warmup", "0"])
        self.peak_per_s = 0.0
        self.peak(context.seconds)

    def send(self, rate: int, seconds: float) -> Sample:
        before = self.context.cpu_s([self.process.pid])
        seen, _ = self.context.run_json(
            [self.context.build / "bin/bench_overload", self.address, KEYS, self.batch, rate, seconds],
            timeout_s=seconds + 120)
        cpu_s = max(self.context.cpu_s([self.process.pid]) - before, 0.01)
        if rate == 0:
            self.peak_per_s = max(seen["writes"] / self.batch / seconds, 1)
        return Sample(seen["writes"] / cpu_s, cpu_s * 1e6 / max(seen["writes"], 1),
                      extra={"writes_per_s": seen["writes"] / seconds,
                             "offered": seen["sent"] / seconds / self.peak_per_s,
                             "refused_share": seen["refused"] / max(seen["sent"], 1)})

    def peak(self, seconds: float) -> Sample:
        return self.send(0, seconds)

    def overload(self, seconds: float) -> Sample:
        return self.send(int(OVERLOAD * self.peak_per_s), seconds)


class ClusterStorm:
    """Three nodes with a client each, and requests of one size."""

    def __init__(self, cluster: souk_cluster.Cluster, batch: int) -> None:
        self.cluster, self.batch = cluster, batch
        self.peak_per_s = 0.0
        self.peak(cluster.context.seconds)

    def send(self, seconds: float, *options: object) -> tuple[float, float]:
        """The writes per second that succeeded, and that failed."""
        seen = self.cluster.on_all("souk-load", seconds, "--mix", "adjust", "--channels", 2,
                                   "--batch", self.batch, *options)
        return sum(one["ops"] for one in seen) / seconds, sum(one["failed"] for one in seen) / seconds

    def peak(self, seconds: float) -> Sample:
        good, _ = self.send(seconds, "--clients", CALLERS // souk_cluster.NODES)
        self.peak_per_s = max(good, self.batch)
        return Sample(good)

    def overload(self, seconds: float) -> Sample:
        rate = OVERLOAD * self.peak_per_s / self.batch / souk_cluster.NODES
        good, failed = self.send(seconds, "--rate", rate, "--clients", int(rate * DEADLINE_S * 1.2),
                                 "--warmup", DEADLINE_S, "--deadline-ms", DEADLINE_S * 1000)
        return Sample(good, extra={"offered": (good + failed) / self.peak_per_s})


def start(context: Context) -> list[Case]:
    storms = [Storm(context, batch) for batch in BATCHES]
    cluster = souk_cluster.Cluster(context, KEYS)
    cluster_storms = [ClusterStorm(cluster, batch) for batch in BATCHES]
    return [*(Case(f"3x overload, {storm.batch} per request", "writes/CPU s", storm.overload,
                   [Peer("souk at its peak", storm.peak, bar="ratio >= 0.7")]) for storm in storms),
            *(Case(f"three nodes, {storm.batch} per request", "writes/s", storm.overload,
                   [Peer("souk at its peak", storm.peak, bar="ratio >= 0.8")]) for storm in cluster_storms)]
