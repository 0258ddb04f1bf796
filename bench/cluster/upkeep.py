# SPDX-License-Identifier: Apache-2.0
"""What a cluster costs beside its calls: groups with nothing to do, and a node that was away."""
import time

from lib import Sample, Unavailable, threads

import souk_cluster

BATCH = 50
CLIENTS = {"writes": 16, "entries": 2}
LOADS_MAX = 600


def idle(cluster):
    """The busiest node counts."""
    return lambda seconds: Sample(max(threads.cores(cluster.processes, seconds)))


def entries(cluster):
    return sum(shard["applied_index"] for shard in cluster.ask("status")["shards"])


def write(cluster, count, unit):
    """Adjustments through the first node until they are `count` "writes" or "entries"; both numbers.
    Callers who come together share an entry, so entries come soonest of few."""
    before = entries(cluster)
    done = {"writes": 0, "entries": 0}
    for _ in range(LOADS_MAX):
        cluster.runs += 1
        done["writes"] += cluster.context.run_json(
            [cluster.bin / "souk-load", "--address", cluster.addresses[0], "--keys", cluster.keys,
             "--mix", "adjust", "--batch", BATCH, "--clients", CLIENTS[unit], "--seconds", 1, "--warmup", 0,
             "--seed", cluster.runs * souk_cluster.NODES])[0]["ops"]
        done["entries"] = entries(cluster) - before
        if done[unit] >= count:
            return done
    raise Unavailable(f"two nodes took {done[unit]} {unit} in {LOADS_MAX} s")


def catch_up(cluster, count, unit):
    """From the start of a node that has missed so much until no leader sees it lag."""
    def run(_seconds):
        last = souk_cluster.NODES - 1
        cluster.processes[last].terminate()
        cluster.processes[last].wait()
        extra = write(cluster, count, unit)
        begun = time.monotonic()
        cluster.restart(last)
        cluster.wait_until("the node has caught up", cluster.is_whole)
        return Sample(time.monotonic() - begun, extra=extra)
    return run
