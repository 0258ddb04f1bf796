# SPDX-License-Identifier: Apache-2.0
"""The table of how long each job takes. It is committed, so that every clone deals the same slices."""
from . import jobs, places

HEADING = "# job, seconds, CPU seconds. Written by tests/run --release --record-durations.\n"


def read():
    lines = places.DURATIONS.read_text().splitlines() if places.DURATIONS.exists() else []
    rows = (line.split() for line in lines if line and not line.startswith("#"))
    return {name: (float(seconds), float(cpu_s)) for name, seconds, cpu_s in rows}


def apply(found):
    """Replaces the estimates of the jobs that the table knows."""
    table = read()
    for job in found:
        if job.full_name in table:
            job.length_s, cpu_s = table[job.full_name]
            job.cores = cpu_s / max(job.length_s, 0.1)


def record(outcomes, existing):
    """Updates the rows of jobs that passed, and drops those of jobs that no longer exist."""
    table = read()
    for name, outcome in outcomes.items():
        if not outcome.has(jobs.FAIL) and outcome.has(jobs.PASS):
            table[name] = outcome.seconds, outcome.cpu_s
    places.DURATIONS.write_text(HEADING + "".join(
        f"{name} {seconds:.1f} {cpu_s:.1f}\n"
        for name, (seconds, cpu_s) in sorted(table.items()) if name in existing))
