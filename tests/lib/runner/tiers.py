# SPDX-License-Identifier: Apache-2.0
"""Decides which runs include a test. `tests/run --release` and a test's name select any tier."""

DEFAULT = "default"  # plain tests/run
CI = "ci"  # every CI run
SLICED = "sliced"  # one CI run in SLICES
MANUAL = "manual"  # never in CI

SLICES = 24
# These divide their own work by SOUK_SLICE, so they are part of every slice.
IN_EVERY_SLICE = {"mutants/mutants"}


def of_script(path, header):
    """The tier that a script's `# all:` and `# ci:` lines declare."""
    declared = (header.get("all"), header.get("ci", "").partition(",")[0])
    known = {(None, ""): DEFAULT, ("only", ""): SLICED, ("only", "always"): CI,
             ("only", "never"): MANUAL}
    if declared not in known:
        raise SystemExit(f"{path}: '# ci:' takes 'always' or 'never, REASON', and needs '# all: only'")
    return known[declared]


def slice_of_commit(commit):
    return int(commit[:8], 16) % SLICES + 1


def in_slice(found, number):
    """Deals the sliced jobs back and forth, longest first, so that slices take similar times."""
    dealt = sorted((job for job in found if job.tier == SLICED and job.full_name not in IN_EVERY_SLICE),
                   key=lambda job: (-job.length_s, job.full_name))
    turns = (number - 1, 2 * SLICES - number)
    return ([job for index, job in enumerate(dealt) if index % (2 * SLICES) in turns]
            + [job for job in found if job.full_name in IN_EVERY_SLICE])
