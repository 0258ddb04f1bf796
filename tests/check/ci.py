#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Refuses tiers that drop a test from CI: the dangerous paths run always, every sliced script has
exactly one slice, and a script that never runs, or runs alone, says why."""
import collections
import re
import sys

import common

sys.path.append(str(common.TOP / "tests/lib"))
from runner import jobs, tiers

ALWAYS = ["integration/split_sku", "integration/restore_cluster", "integration/upgrade_0_3",
          "integration/upgrade_0_4", "integration/journal_drill", "integration/kafka", "integration/purge",
          "integration/archive", "mutants/regressions", "sim/seeds", "api/asan"]


def header_violations(header, text):
    if header.get("ci") == "never":
        yield "write '# ci: never, because ...'"
    if "alone" in header and not header["alone"].startswith("because "):
        yield "write '# alone: because ...'"
    if header.get("soak", "yes") not in ("yes", "only"):
        yield "'# soak:' takes 'yes' or 'only'"
    for release in re.findall(r'/(?:released|upgrade)\.sh" \S+ (\d+\.\d+)', text):
        if release not in header.get("releases", "").split():
            yield f"add {release} to '# releases:', or it is built within the test's timeout"


def violations(tree):
    found, scripts = [], []
    for path in tree.sources(".sh"):
        if path.startswith("tests/") and path.count("/") == 2:
            header = jobs.header_of(tree.root / path)
            _, group, name = path.removesuffix(".sh").split("/")
            scripts.append(jobs.Job(group, name, [], "script", tier=tiers.of_script(path, header)))
            found += [f"{path}: {fault}" for fault in header_violations(header, tree.read(path))]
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
    "alone": (CLEAN | {"tests/a/b.sh": "# alone: yes\n"}, "alone: because"),
    "soak": (CLEAN | {"tests/a/b.sh": "# soak: no\n"}, "soak:' takes"),
    "release": (CLEAN | {"tests/a/b.sh": '# releases: 0.2\n"lib/released.sh" "$1" 0.3\n'}, "add 0.3"),
}

if __name__ == "__main__":
    common.main(violations, PLANTED, CLEAN)
