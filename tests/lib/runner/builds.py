# SPDX-License-Identifier: Apache-2.0
"""Configures and builds a preset, with ninja's progress in sight."""
import os
import resource
import shutil
import subprocess
import sys
import time

from . import jobs, places

PROGRESS_EVERY_S = 10


def processor_s():
    """What all that ended so far took of the cores."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def run_shown(command, log_path):
    """Runs with the terminal's own progress line, or one line every few seconds."""
    environment = dict(os.environ, NINJA_STATUS="[%f/%t %es] ")
    if sys.stdout.isatty():
        return subprocess.run(command, env=environment, cwd=places.TOP, check=False).returncode
    shown = 0.0
    with open(log_path, "a", encoding="utf-8") as log, subprocess.Popen(
            command, env=environment, cwd=places.TOP, text=True, errors="replace",
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
        try:
            for line in process.stdout:
                log.write(line)
                if time.monotonic() - shown > PROGRESS_EVERY_S and line.startswith("["):
                    print("  " + line.rstrip()[:100], flush=True)
                    shown = time.monotonic()
        except KeyboardInterrupt:
            process.terminate()
            raise
        return process.wait()


def log_of(preset):
    return places.LOGS / f"build-{preset}.log"


def failure(preset, program, code):
    steps_left_out = [line for line in log_of(preset).read_text(errors="replace").splitlines()
                      if not line.startswith("[")]
    return jobs.Result(f"build/{preset}", jobs.FAIL, 0.0,
                       f"{program} ended with {code}\n" + "\n".join(steps_left_out[-50:]))


def measured(step, *arguments):
    """The step's result with its seconds, and the processor time it took."""
    started, before = time.monotonic(), processor_s()
    result = step(*arguments)
    result.seconds = time.monotonic() - started
    return result, processor_s() - before


def configure(preset):
    if preset == "fuzz" and shutil.which("clang") is None:
        return jobs.Result("build/fuzz", jobs.SKIP, 0.0, "probe failed: no clang on the PATH")
    print(f"== configure {preset}", flush=True)
    places.LOGS.mkdir(parents=True, exist_ok=True)
    with open(log_of(preset), "w", encoding="utf-8") as log:
        code = subprocess.run(["cmake", "--preset", preset, "-B", str(places.folder_of(preset))],
                              cwd=places.TOP, stdout=log, stderr=subprocess.STDOUT,
                              check=False).returncode
    return failure(preset, "cmake", code) if code else jobs.Result(f"build/{preset}", jobs.PASS, 0.0)


def build(preset, targets):
    print(f"== build {preset}", flush=True)
    code = run_shown(["ninja", "-C", str(places.folder_of(preset)), f"-j{places.JOBS}", *targets],
                     log_of(preset))
    return failure(preset, "ninja", code) if code else jobs.Result(f"build/{preset}", jobs.PASS, 0.0)


def build_release(release):
    print(f"== build release {release}", flush=True)
    beside = places.folder_of("release")
    beside.mkdir(parents=True, exist_ok=True)
    done = subprocess.run([places.TESTS / "lib" / "released.sh", beside, release], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    result = {0: jobs.PASS, jobs.SCRIPT_SKIPPED: jobs.SKIP}.get(done.returncode, jobs.FAIL)
    return jobs.Result(f"build/released-{release}", result, 0.0, done.stdout.strip())


class Builds:
    """Configures each preset once, builds what jobs need, and remembers what failed."""

    def __init__(self, report):
        self.report = report
        self.configured = set()
        self.unusable = set()

    def configure(self, presets):
        for preset in presets:
            if preset not in self.configured:
                self.configured.add(preset)
                self.record(preset, *measured(configure, preset), final=False)

    def build_for(self, found):
        for preset in dict.fromkeys(preset for job in found for preset in job.needs):
            self.configure([preset])
            if preset not in self.unusable:
                targets = sorted({name for job in found for name in job.needs.get(preset, [])})
                self.record(preset, *measured(build, preset, targets), final=True)
        for release in sorted({release for job in found if self.can_run(job) for release in job.releases}):
            result, cpu_s = measured(build_release, release)
            # Without the history, each script skips the cases that need the release.
            if result.result == jobs.FAIL:
                self.unusable.add(release)
            self.report.built(result, cpu_s, counted=True)

    def can_run(self, job):
        return self.unusable.isdisjoint([*job.needs, *job.releases])

    def record(self, preset, result, cpu_s, final):
        if result.result != jobs.PASS:
            self.unusable.add(preset)
        self.report.built(result, cpu_s, counted=final or result.result != jobs.PASS)
