# SPDX-License-Identifier: Apache-2.0
"""What the person at the terminal sees, and the JSON file."""
import collections
import json
import time

from . import jobs, schedule

WHY_LINES = 60
INTERRUPTED = 130


class Report:
    def __init__(self, strict):
        self.strict = strict
        self.results = []
        self.left_out = []  # the names of the jobs that --skip matched
        self.jobs_done = self.jobs_total = 0
        self.interrupted = False
        self.started = time.monotonic()
        self.group_seconds = collections.Counter()
        self.group_cpu_s = collections.Counter()

    def add(self, result):
        if self.strict and result.result == jobs.SKIP and "SOUK_DATA" not in result.why:
            result.result = jobs.FAIL
            result.why = f"skipped, which --strict counts as a failure: {result.why}"
        self.results.append(result)
        if result.result == jobs.FAIL:
            print(f"FAIL {result.name}", flush=True)
            for line in result.why.rstrip().splitlines()[-WHY_LINES:]:
                print(f"     {line}")
        elif result.result == jobs.SKIP:
            print(f"SKIP {result.name}: {result.why}", flush=True)

    def built(self, result, cpu_s, counted):
        self.group_seconds["build"] += result.seconds
        self.group_cpu_s["build"] += cpu_s
        print(f"   {result.name}: {result.seconds:.1f} s, {cpu_s:.1f} of processor", flush=True)
        if counted:
            self.add(result)

    def include(self, job, outcome):
        """Counts a job of this run, or of the run that it resumes."""
        self.jobs_done += 1
        # Of the whole machine: most jobs share it.
        self.group_seconds[job.group] += outcome.seconds * schedule.demand(job) / schedule.CAPACITY
        self.group_cpu_s[job.group] += outcome.cpu_s
        for result in outcome.results:
            self.add(result)

    def finished(self, job, outcome):
        """One line for each program or script, whatever its tests said."""
        self.include(job, outcome)
        results = outcome.results
        passed = sum(1 for result in results if result.result == jobs.PASS)
        extra = results[0].why if len(results) == 1 and passed == 1 else ""
        print(f"[{self.jobs_done}/{self.jobs_total}] {job.full_name}: {passed} of {len(results)} passed, "
              f"{outcome.seconds:.1f} s, {outcome.cpu_s:.1f} of processor {extra}".rstrip(), flush=True)

    def count(self, kind):
        return sum(1 for result in self.results if result.result == kind)

    def write_json(self, path):
        document = {
            "passed": self.count(jobs.PASS),
            "failed": self.count(jobs.FAIL),
            "skipped": self.count(jobs.SKIP),
            "left_out": self.left_out,
            "interrupted": self.interrupted,
            "groups": {name: round(value, 2) for name, value in self.group_seconds.items()},
            "tests": [
                {"name": result.name, "result": result.result,
                 "seconds": round(result.seconds, 3), "why": result.why.strip()}
                for result in self.results
            ],
        }
        with open(path, "w", encoding="utf-8") as out:
            json.dump(document, out, indent=1)
            out.write("\n")

    def close(self, json_path):
        print("\ngroup            seconds  processor")
        for name, seconds in self.group_seconds.items():
            print(f"{name:<16} {seconds:7.1f} {self.group_cpu_s[name]:10.1f}")
        print(f"{'all':<16} {time.monotonic() - self.started:7.1f} "
              f"{sum(self.group_cpu_s.values()):10.1f}")
        failed = [result for result in self.results if result.result == jobs.FAIL]
        if failed:
            print("\nfailed:")
            for result in failed:
                print(f"  {result.name}")
                for line in (result.check or jobs.tail(result.why, jobs.CHECK_LINES)).splitlines():
                    print(f"      {line[:300]}")
                if result.log:
                    print(f"      log: {result.log}")
        if self.left_out:
            print(f"\nleft out by --skip, for a later --resume: {' '.join(self.left_out)}")
        if self.interrupted:
            print(f"\ninterrupted after {self.jobs_done} of {self.jobs_total} jobs")
        if json_path:
            self.write_json(json_path)
        print(f"{self.count(jobs.PASS)} passed, {len(failed)} failed, "
              f"{self.count(jobs.SKIP)} skipped", flush=True)
        if self.interrupted:
            return INTERRUPTED
        return 1 if failed or not self.results else 0
