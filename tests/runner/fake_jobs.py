# SPDX-License-Identifier: Apache-2.0
"""The cases of fake_jobs.sh. Each gets a new tree with a copy of the runner."""
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

RUNNER = pathlib.Path(__file__).resolve().parents[1] / "lib/runner"
ALONE = "alone: because it must be first"


class Tree:
    """Its programs append a line to build/trace for each thing that they do."""

    def __init__(self, top):
        self.top = pathlib.Path(top)
        shutil.copytree(RUNNER, self.top / "tests/lib/runner")
        self.program("deploy/install-deps", "")
        self.program("bin/cmake", "")
        self.program("bin/ninja", 'trace "ninja ${2##*/} ${*:4}"')
        self.program("tests/lib/released.sh", 'trace "release $2"; [ "$2" != 0.0 ]')

    def program(self, name, body):
        path = self.top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f'#!/bin/bash\ntrace() {{ echo "$*" >> {self.top}/build/trace; }}\n{body}\n')
        path.chmod(0o755)

    def script(self, name, body="", *headers):
        header = "".join(f"# {line}\n" for line in ("presets: none", "timeout: 30", *headers))
        self.program(f"tests/fake/{name}.sh", f"{header}trace {name}\n{body}")

    def run(self, *arguments, code=0):
        """Returns the output and the trace."""
        trace = self.top / "build/trace"
        trace.parent.mkdir(exist_ok=True)
        trace.write_text("")
        done = subprocess.run(
            [sys.executable, "-m", "runner", *arguments], cwd=self.top / "tests/lib", text=True, check=False,
            env={"PATH": f"{self.top}/bin:{os.environ['PATH']}", "SOUK_JOBS": "2"},
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert done.returncode == code, f"exit {done.returncode}\n{done.stdout}"
        return done.stdout, trace.read_text().splitlines()


def a_killed_run_resumes_and_keeps_its_failures(tree):
    tree.script("bad", '[ -e build/killed ] || { echo "FAIL: oversold"; exit 1; }', ALONE)
    tree.script("good", '[ "$SOUK_RELEASE_CHECK" = 1 ]', ALONE, "all: only")
    tree.script("killer", "[ -e build/killed ] || { touch build/killed; kill -KILL $PPID; }")
    assert tree.run("--release", code=-signal.SIGKILL)[1] == ["bad", "good", "killer"]
    tree.run("--release", "fake/bad.sh")
    output, trace = tree.run("--resume", code=1)
    assert trace == ["killer"] and output.endswith("2 passed, 1 failed, 0 skipped\n"), output
    assert len(tree.run("--release")[1]) == 3
    assert "oversold" in pathlib.Path(re.search(r"log: (.*)", output)[1]).read_text()


def an_interrupt_ends_the_running_jobs_without_failing_them(tree):
    tree.script("first", "", ALONE)
    tree.script("slow", "[ -e build/once ] || { touch build/once; kill -TERM $PPID; sleep 20; trace survived; }")
    output, trace = tree.run("--release", code=130)
    assert trace == ["first", "slow"] and "interrupted after 1 of 2 jobs" in output, output
    assert tree.run("--release", "--resume")[1] == ["slow"]


def skipped_jobs_are_resumed_until_the_sources_change(tree):
    tree.script("one")
    tree.script("two")
    assert "no selected test" in tree.run("--release", "--skip", "three", code=1)[0]
    output, trace = tree.run("--release", "--skip", "two")
    assert trace == ["one"] and re.search("left out.*fake/two", output), output
    assert tree.run("--resume")[1] == ["two"]
    tree.script("two", "true")
    tree.run("--resume", code=2)
    assert len(tree.run("--release", "--resume")[1]) == 2


def recorded_durations_decide_order_and_sharing(tree):
    for name in ("short", "long"):
        tree.script(name, "sleep 0.1; trace end")
    tree.script("solo", "sleep 0.1; trace end", ALONE)
    for number in range(5):  # none of these ends before all have started
        tree.script(f"idle{number}", 'until [ "$(grep -c idle build/trace)" = 5 ]; do sleep 0.05; done')
    table = tree.top / "tests/durations.txt"
    table.write_text("fake/short 70 140\nfake/long 900 1800\nfake/gone 1 1\n"
                     + "".join(f"fake/idle{number} 50 1\n" for number in range(5)))
    _, trace = tree.run("--release", "--record-durations")
    assert trace[:6] == ["solo", "end", "long", "end", "short", "end"], trace
    rows = table.read_text()
    assert "fake/solo " in rows and "gone" not in rows and "900" not in rows, rows
    assert tree.run("--resume")[1] == []


def a_soak_divides_its_time_and_prints_fresh_seeds(tree):
    tree.script("plain")
    for name, soak in (("a", "yes"), ("b", "only"), ("c", "only")):
        tree.script(name, '[ -z "$SOUK_SOAK_SEED" ] || trace "SEED=$SOUK_SOAK_SEED SOUK_SOAK_SECONDS=$SOUK_SOAK_SECONDS"',
                    f"soak: {soak}")
    tree.script("outlasts", "sleep 0.3", "soak: only", "timeout: 0.1")
    output, trace = tree.run("--soak", "10")
    seeds = {line for line in trace if line.endswith("SECONDS=300")}
    assert len(seeds) == 3 and all(seed in output for seed in seeds) and "plain" not in trace, trace
    _, trace = tree.run("--all", "--soak", "10")
    assert [trace.count(name) for name in ("plain", "a", "b")] == [1, 2, 1] and seeds.isdisjoint(trace), trace


def targets_and_releases_are_built_once_before_the_jobs(tree):
    tree.script("a", "", "presets: asan release", "targets: both asan:soukd release:souk", "releases: 0.2", ALONE)
    tree.script("b", "", "releases: 0.2")
    tree.script("blocked", "", "releases: 0.0")
    _, trace = tree.run(code=1)
    assert trace == ["ninja asan both soukd", "ninja release both souk", "release 0.0", "release 0.2", "a", "b"], trace


def the_summary_shows_the_failed_check(tree):
    checks = {
        "FAIL: oversold": "echo 'FAIL: oversold'",
        "AssertionError: 42": f"{sys.executable} -c 'assert False, 6 * 7'",
        "at=hold.c:7": "echo 'level=fatal msg=\"assertion failed\" at=hold.c:7'",
        "expected 3": "echo 'not ok - count'; echo '# expected 3'",
        "heap-use-after-free": "{ seq 5000; echo 'SUMMARY: AddressSanitizer: heap-use-after-free'; seq 99; } "
                               '> "${ASAN_OPTIONS##*log_path=}.1"',
    }
    for number, body in enumerate(checks.values()):
        tree.script(f"case{number}", f"{body}; yes 'just noise' | head -n 99; exit 1")
    summary = tree.run(code=1)[0].partition("\nfailed:\n")[2]
    assert all(check in summary for check in checks) and "just noise" not in summary, summary


for case in (a_killed_run_resumes_and_keeps_its_failures, an_interrupt_ends_the_running_jobs_without_failing_them,
             skipped_jobs_are_resumed_until_the_sources_change, recorded_durations_decide_order_and_sharing,
             a_soak_divides_its_time_and_prints_fresh_seeds, targets_and_releases_are_built_once_before_the_jobs,
             the_summary_shows_the_failed_check):
    with tempfile.TemporaryDirectory(prefix="souk-runner-") as directory:
        case(Tree(directory))
    print(f"ok - {case.__name__}", flush=True)
