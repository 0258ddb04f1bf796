# SPDX-License-Identifier: Apache-2.0
"""Runs as many jobs at once as the cores can serve."""
import concurrent.futures

from . import jobs, places

# A job that mostly waits still needs the CPU in bursts, for example to start its nodes.
CORES_MIN = 1 / 3
# The margin lets a job into a gap that it almost fits.
CAPACITY = places.JOBS + 0.25


def demand(job):
    return CAPACITY if job.alone else min(max(job.cores, CORES_MIN), places.JOBS)


def run(found, on_end):
    """Starts the jobs that run alone, then always the longest one that fits.
    An interrupt kills the running jobs, and on_end is not called for them."""
    waiting = sorted(found, key=lambda job: (not job.alone, job.round, -job.length_s))
    running = {}
    with concurrent.futures.ThreadPoolExecutor(int(CAPACITY / CORES_MIN)) as pool:
        try:
            while waiting or running:
                free = CAPACITY - sum(map(demand, running.values()))
                job = next((job for job in waiting if demand(job) <= free), None)
                if job:
                    waiting.remove(job)
                    running[pool.submit(jobs.run, job)] = job
                else:
                    ended = next(concurrent.futures.as_completed(running))
                    on_end(running.pop(ended), ended.result())
        except BaseException:
            jobs.kill_all()
            raise
