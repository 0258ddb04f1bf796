# SPDX-License-Identifier: Apache-2.0
"""soak.py SIMULATOR FIRST_SEED SECONDS: runs consecutive seeds, and fails if a workload never ran."""
import collections
import itertools
import json
import subprocess
import sys
import time

# Profiles and node counts, which take turns.
SETUPS = [("all", 3), ("split", 3), ("crash", 3), ("all", 5), ("scale", 3), ("all", 3),
          ("net", 3), ("readers", 6), ("all", 1), ("disk", 3), ("all", 3), ("calm", 3)]
# Every counter in these sections of the simulator's report belongs to a workload.
SECTIONS = ("operations", "people", "traders", "splits", "archive")
# Some workloads occur in few seeds. While one is missing, a short soak continues up to this many.
SEEDS_FOR_EVERY_WORKLOAD = 300


def counters_of(simulator, seed, profile, nodes):
    command = [simulator, "--seeds", f"{seed}-{seed}", "--profile", profile, "--nodes", str(nodes)]
    print("#", *command, flush=True)
    done = subprocess.run([*command, "--json", "--no-shrink"], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{done.stderr}FAIL: exit {done.returncode} from {' '.join(command)}")
    report = json.loads(done.stdout)
    return {f"{section}.{name}": count for section in SECTIONS for name, count in report[section].items()}


def main(simulator, first_seed, seconds):
    totals, end = collections.Counter(), time.monotonic() + seconds
    for count, setup in enumerate(itertools.cycle(SETUPS), 1):
        totals.update(counters_of(simulator, first_seed + count - 1, *setup))
        idle = [name for name, total in totals.items() if total == 0]
        if time.monotonic() >= end and (not idle or count >= SEEDS_FOR_EVERY_WORKLOAD):
            break
    print("#", json.dumps(totals), flush=True)
    if idle:
        sys.exit(f"FAIL: these workloads never ran in {count} seeds: {' '.join(idle)}")
    print(f"ok - every workload ran in {count} seeds from {first_seed}")


main(sys.argv[1], int(sys.argv[2]), float(sys.argv[3]))
