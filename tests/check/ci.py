#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Refuses tiers that drop a test from CI: the dangerous paths run always, every sliced script has
exactly one slice, and a script that never runs says why."""
import collections
import sys

import common

sys.path.append(str(common.TOP / "tests/lib"))
from runner import jobs, tiers

ALWAYS = ["integration/split_sku", "integration/restore_cluster", "integration/upgrade_0_3",
          "mutants/regressions"]


def violations(tree):
    found, scripts = [], []
    for path in tree.sources(".sh"):
        if path.startswith("tests/") and path.count("/") == 2:
            header = jobs.header_of(tree.root / path)
            _, group, name = path.removesuffix(".sh").split("/")
            scripts.append(jobs.Job(group, name, [], "script", tier=tiers.of_script(path, header)))
            if header.get("ci") == "never":
                found.append(f"{path}: write '# ci: never, because ...'")
    always = {job.full_name for job in scripts if job.tier in (tiers.DEFAULT, tiers.CI)}
    found += [f"tests/{name}.sh: CI must always run it" for name in ALWAYS if name not in always]
    turns = collections.Counter(job.full_name for number in range(1, tiers.SLICES + 1)
                                for job in tiers.in_slice(scripts, number))
    return found + [f"{job.full_name}: is in {turns[job.full_name]} slices" for job in scripts
                    if job.full_name not in tiers.IN_EVERY_SLICE
                    and turns[job.full_name] != (job.tier == tiers.SLICED)]


CLEAN = {f"tests/{name}.sh": "# all: only\n# ci: always\n" for name in ALWAYS}
PLANTED = {
    "demoted": (CLEAN | {"tests/integration/split_sku.sh": "# all: only\n"}, "split_sku.sh: CI must"),
    "no reason": (CLEAN | {"tests/a/b.sh": "# all: only\n# ci: never\n"}, "b.sh: write"),
}

if __name__ == "__main__":
    common.main(violations, PLANTED, CLEAN)
