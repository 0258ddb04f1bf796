# SPDX-License-Identifier: Apache-2.0
"""Where the CPU time of nodes goes: each kind of thread of soukd is a stage of the work."""
import collections
import pathlib
import time

KINDS = {"souk-rpc": "rpc", "souk-loop": "loop", "souk-log": "log", "souk-apply": "state",
         "rocksdb": "rocksdb", "souk-search": "search"}
QUIET_CORES = 0.15
LOOK_S = 0.25
FLUSH_S = 2  # flush_interval_ms
LOOKS_MAX = 240


def cpu_us(processes):
    """So far, by kind."""
    sums = collections.Counter()
    for process in processes:
        for task in pathlib.Path("/proc", str(process.pid), "task").iterdir():
            try:
                name, ran_ns = (task / "comm").read_text(), (task / "schedstat").read_text().split()[0]
            except OSError:
                continue  # it has ended
            kind = next((kind for prefix, kind in KINDS.items() if name.startswith(prefix)), "other")
            sums[kind] += int(ran_ns) / 1000
    return sums


def per_operation(spent, operations):
    return {f"cpu_us_{kind}": round(spent[kind] / max(operations, 1), 2)
            for kind in (*KINDS.values(), "other")}


def cores(processes, seconds):
    """How much of a core each of them takes in the next seconds."""
    before = [cpu_us([process]) for process in processes]
    time.sleep(seconds)
    return [(cpu_us([process]) - was).total() / seconds / 1e6 for process, was in zip(processes, before)]


def await_quiet(context, processes):
    """Flushes and compactions that a run has left behind must not fall into a peer's turn."""
    if context.seconds * context.rounds <= 1:
        return  # a trial
    time.sleep(FLUSH_S)
    for _ in range(LOOKS_MAX):
        if sum(cores(processes, LOOK_S)) < QUIET_CORES:
            return
