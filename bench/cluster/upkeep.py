# SPDX-License-Identifier: Apache-2.0
"""What a cluster costs beside its calls: groups with nothing to do, and a node that was away."""
import time

from lib import Sample, Unavailable, threads

import souk_cluster

BATCH = 50
LOADS_MAX = 600


def idle(cluster):
    """The busiest node counts."""
    return lambda seconds: Sample(max(threads.cores(cluster.processes, seconds)))


def entries(cluster):
    return sum(shard["applied_index"] for shard in cluster.ask("status")["shards"])


def write(cluster, count):
    """At least so many adjustments through the first node; how many they were."""
    written = 0
    for _ in range(LOADS_MAX):
        cluster.runs += 1
        written += cluster.context.run_json(
            [cluster.bin / "souk-load", "--address", cluster.addresses[0], "--keys", cluster.keys,
             "--mix", "adjust", "--batch", BATCH, "--clients", 16, "--seconds", 1, "--warmup", 0,
             "--seed", cluster.runs * souk_cluster.NODES])[0]["ops"]
        if written >= count:
            return written
    raise Unavailable(f"two nodes took {written} writes in {LOADS_MAX} s")


def catch_up(cluster, count):
    """From the start of a node that has missed `count` writes until no leader sees it lag."""
    def run(_seconds):
        last = souk_cluster.NODES - 1
        before = entries(cluster)
        cluster.processes[last].terminate()
        cluster.processes[last].wait()
        extra = {"writes": write(cluster, count), "entries": entries(cluster) - before}
        begun = time.monotonic()
        cluster.restart(last)
        cluster.wait_until("the node has caught up", cluster.is_whole)
        return Sample(time.monotonic() - begun, extra=extra)
    return run
