# SPDX-License-Identifier: Apache-2.0
"""Divides the time of a soak among the jobs that can explore fresh seeds."""
import dataclasses
import random

from . import places

DEFAULT_MINUTES = 30


def jobs_from(found, minutes):
    """Each script gets one share of the cores' time, and the fuzzers divide another."""
    soaking = [job for job in found if job.soak]
    fuzzers = sum(job.kind == "fuzz" for job in soaking)
    shares = len(soaking) - fuzzers + bool(fuzzers)

    def extended(job):
        seconds = minutes * 60 * (1 if job.alone else places.JOBS) / shares
        if job.kind == "fuzz":
            seconds /= fuzzers
        seconds = max(1, int(min(seconds, minutes * 60)))
        # Above every fixed seed, and within the int that libFuzzer takes.
        seed = random.randrange(10**6, 2 * 10**9)
        return dataclasses.replace(
            job, seed=seed, length_s=seconds, cores=1.0, timeout_s=job.timeout_s + seconds,
            command=job.command + ([f"-max_total_time={seconds}", f"-seed={seed}"] if job.kind == "fuzz" else []),
            environment=job.environment | {"SOUK_SOAK_SECONDS": str(seconds), "SOUK_SOAK_SEED": str(seed)})

    return [extended(job) for job in soaking]
