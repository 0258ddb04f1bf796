# SPDX-License-Identifier: Apache-2.0
"""tests/run: see the parser below for what it takes."""
import argparse
import dataclasses
import functools
import fcntl
import math
import os
import signal
import subprocess
import sys

from . import builds, durations, groups, jobs, places, programs, saved, schedule, soak, tiers
from .report import Report

QUICK_GROUPS = ["check", "unit"]


def slice_number(text):
    if text == "commit":
        head = subprocess.run(["git", "-C", places.TOP, "rev-parse", "HEAD"], capture_output=True,
                              text=True, check=False)
        if head.returncode != 0:
            raise argparse.ArgumentTypeError("this is not a git clone; give a number")
        return tiers.slice_of_commit(head.stdout)
    if not text.isdecimal() or not 1 <= int(text) <= tiers.SLICES:
        raise argparse.ArgumentTypeError(f"give a number from 1 to {tiers.SLICES}, or 'commit'")
    return int(text)


def make_parser():
    parser = argparse.ArgumentParser(
        prog="tests/run",
        description="Builds what the tests need and runs them.",
        epilog="NAME is a group (check, unit, unit-asan, fuzz, interop, ...), or part of the "
               "name of a program, a script, or one test. GROUP/NAME.sh is exactly that "
               "script. Programs are then taken from the "
               "release build alone; say unit-asan/NAME for the other. A NAME also selects "
               "tests that otherwise run only with --release, and builds only what they need.")
    parser.add_argument("names", nargs="*", metavar="NAME")
    parser.add_argument("--quick", action="store_true", help="only the default checks and unit tests")
    parser.add_argument("--ci", action="store_true",
                        help="the tests that CI always adds: linters, sanitizers, corpora, splits, "
                             "restores and upgrades")
    parser.add_argument("--slice", type=slice_number, metavar="N",
                        help=f"slice N of the {tiers.SLICES} that CI takes turns with; "
                             "'commit' chooses it by the hash of HEAD")
    parser.add_argument("--release", action="store_true", help="the release check: every test once")
    parser.add_argument("--soak", type=float, metavar="MINUTES",
                        help="divide this time among fresh seeds of the simulator, the models, "
                             "the API test and the fuzzers")
    parser.add_argument("--all", action="store_true",
                        help=f"--release, then a soak of {soak.DEFAULT_MINUTES} minutes unless --soak is given")
    parser.add_argument("--resume", action="store_true",
                        help="run only the jobs that the same command has not finished on these sources; "
                             "by itself, resume the last release check or soak")
    parser.add_argument("--skip", action="append", default=[], metavar="NAME",
                        help="leave out these jobs and list them; may be repeated")
    parser.add_argument("--record-durations", action="store_true",
                        help="with --release: write the durations of passed jobs to tests/durations.txt")
    parser.add_argument("--repeat", type=int, default=1, metavar="N", help="each test N times, side by side")
    parser.add_argument("--list", action="store_true", help="names what would run; builds nothing")
    parser.add_argument("--preset", help="build that unit tests and scripts use instead of release")
    parser.add_argument("--strict", action="store_true",
                        help="a skip counts as a failure, unless a public data set is absent")
    parser.add_argument("--json", metavar="FILE", help="writes the results there")
    return parser


def parse():
    parser = make_parser()
    options = parser.parse_args()
    if options.soak is not None and not 0 < options.soak < math.inf:
        parser.error("--soak takes a positive number of minutes")
    if options.all:
        options.release, options.soak = True, options.soak or float(soak.DEFAULT_MINUTES)
    if options.resume and saved.selection_of(options) == saved.selection_of(parser.parse_args([])):
        last = saved.last_long_run()
        if not last:
            parser.error("no release check or soak has run on these sources; start one with --release")
        vars(options).update(last, strict=options.strict or last["strict"])
    if options.record_durations and (not options.release or options.names or options.quick or options.preset):
        parser.error("--record-durations needs --release, without --quick, --preset or a NAME")
    if options.repeat < 1:
        parser.error("--repeat is at least 1")
    if (options.ci or options.slice) and (options.names or options.release or options.soak or options.quick):
        parser.error("--ci and --slice cannot be combined with --release, --soak, --all, --quick or a NAME")
    return options


def groups_wanted(options):
    """The groups to look into: whole ones, and those that free names may lie in."""
    known = groups.all_groups()
    if not options.names:
        if options.quick:
            return QUICK_GROUPS
        if options.ci or options.slice:
            return [group for group in known if groups.GROUP_TIERS.get(group) != tiers.MANUAL]
        if options.soak and not options.release:
            return [group for group in known if group == "fuzz" or group in groups.script_groups()]
        return [group for group in known if options.release or group not in groups.GROUP_TIERS]
    wanted = []
    for name in options.names:
        head = name.partition("/")[0]
        if head in known:
            wanted.append(head)
        else:
            wanted += [group for group in known
                       if group not in ("unit-asan", "unit-tsan", "corpus")
                       and (group != "fuzz" or "fuzz" in name)]
    return [group for group in known if group in wanted]


def is_named(job, names):
    return any(name in (job.group, f"{job.group}/{job.name}.sh") or name in job.full_name
               for name in names)


known_groups = functools.cache(groups.all_groups)
unit_tests_of = functools.cache(jobs.list_unit_tests)


def test_names(job, names):
    """The names that may mean single tests of this job."""
    if job.kind != "unit":
        return []
    # A group's own name must not pick single tests of the other groups.
    return [name.rpartition("/")[2].replace(",", "::") for name in names
            if name not in known_groups() and name.partition("/")[0] in (name, job.group)]


def selected(options, group_names):
    """The jobs of the tier, or those that the names may select; nothing has to be built."""
    found = [job for group in group_names
             for job in groups.jobs_of(group, options.preset, options.quick)]
    durations.apply(found)
    if options.preset in groups.PRESET_FACTORS:  # the recorded CPU shares are those of the release build
        found = [dataclasses.replace(job, cores=max(job.cores, 1.0)) for job in found]
    if options.ci or options.slice:
        return ([job for job in found if options.ci and job.tier == tiers.CI]
                + (tiers.in_slice(found, options.slice) if options.slice else []))
    if not options.names:
        return [job for job in found if options.release or options.soak or job.tier == tiers.DEFAULT]
    return [job for job in found if is_named(job, options.names) or any(
        programs.may_have_test(places.folder_of(preset), job.name, name)
        for name in test_names(job, options.names) for preset in job.needs)]


def candidates(options, group_names):
    """The selected jobs as a release check or a soak runs them."""
    found = selected(options, group_names)
    if not options.release and not options.soak:
        return found
    once = [dataclasses.replace(job, environment=job.environment | {"SOUK_RELEASE_CHECK": "1"})
            for job in found if options.release and job.soak != "only"]
    return once + (soak.jobs_from(found, options.soak) if options.soak else [])


def narrowed(found, names):
    """Reduces the programs that no name selects whole to the tests that the names select."""
    kept = []
    for job in found:
        if not names or is_named(job, names):
            kept.append(job)
        elif job.kind == "unit" and os.path.exists(job.command[0]):
            only = [test for test in unit_tests_of(job.command[0])
                    if any(name in test for name in test_names(job, names))]
            kept += [dataclasses.replace(job, only=only)] if only else []
    return kept


def unknown_names(found, names):
    return [name for name in names if not narrowed(found, [name])]


def presets_to_configure(options, group_names):
    return dict.fromkeys(preset for group in group_names
                         for preset in groups.presets_to_configure(group, options.preset))


def repeated(found, rounds):
    if rounds == 1:
        return found
    return [dataclasses.replace(job, round=number) for number in range(1, rounds + 1) for job in found]


def list_only(options, group_names):
    found = narrowed(candidates(options, group_names), options.names)
    for job in (job for job in found if not is_named(job, options.skip)):
        print(job.full_name)
        for test in job.only:
            print(f"{job.full_name}::{test}")
    for preset in presets_to_configure(options, group_names):
        if not (places.folder_of(preset) / "build.ninja").exists():
            print(f"(build/{preset} does not exist yet; its programs are not listed)",
                  file=sys.stderr)
    unknown = unknown_names(found, options.names)
    return f"no test is called {', '.join(unknown)}" if unknown else 0


def lock_build_root():
    """Two runs over the same builds would mix their logs: the second one waits."""
    places.BUILD.mkdir(parents=True, exist_ok=True)
    lock = open(places.BUILD / ".tests-run.lock", "w", encoding="utf-8")
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        print("another tests/run uses these builds; waiting for it", flush=True)
        fcntl.flock(lock, fcntl.LOCK_EX)
    return lock


def install_tools(found, group_names):
    """tests/run itself installs only what the default tier needs."""
    if "fuzz" in group_names or any(job.tier != tiers.DEFAULT for job in found):
        if subprocess.run([places.TOP / "deploy" / "install-deps"], check=False).returncode != 0:
            sys.exit(1)


def announce_slice(found, number):
    os.environ["SOUK_SLICE"] = f"{number}/{tiers.SLICES}"
    names = " ".join(job.full_name for job in found if job.tier == tiers.SLICED)
    print(f"== slice {number} of {tiers.SLICES} (tests/run --slice {number}): {names}", flush=True)


def still_to_run(found, options, run, report):
    """Reports the jobs that have a saved outcome or that --skip names, and returns the others."""
    for name in options.skip:
        if not any(is_named(job, [name]) for job in found):
            sys.exit(f"--skip {name}: no selected test has this name")
    outcomes, remaining = run.outcomes(), []
    if options.resume:
        print(f"== resume: {len(outcomes)} jobs have ended on source tree {run.tree}", flush=True)
    for job in repeated(found, options.repeat):
        if job.full_name in outcomes:
            report.include(job, outcomes[job.full_name])
        elif is_named(job, options.skip):
            report.left_out.append(job.full_name)
        else:
            remaining.append(job)
    report.jobs_total = report.jobs_done + len(remaining)
    return remaining


def run_jobs(ready, run, report):
    def on_end(job, outcome):
        run.save(job, outcome)
        report.finished(job, outcome)

    report.jobs_total = report.jobs_done + len(ready)
    schedule.run([job for job in ready if not job.seed], on_end)
    soaking = [job for job in ready if job.seed]
    for job in soaking:
        print(f"== {job.full_name}: SOUK_SOAK_SEED={job.seed} SOUK_SOAK_SECONDS={job.length_s}", flush=True)
    schedule.run(soaking, on_end)


def build_and_run(options, group_names, run, report):
    built = builds.Builds(report)
    install_tools(candidates(options, group_names), group_names)
    built.configure(presets_to_configure(options, group_names))
    found = candidates(options, group_names)
    if options.slice:
        announce_slice(found, options.slice)
    remaining = still_to_run(found, options, run, report)
    built.build_for(remaining)
    for group in dict.fromkeys(job.group for job in remaining if not built.can_run(job)):
        print(f"== {group}: tests that need {', '.join(sorted(built.unusable))} are not run")
    for name in [] if built.unusable else unknown_names(found, options.names):
        report.add(jobs.Result(name, jobs.FAIL, 0.0, "nothing is called this; tests/run --all --list names all"))
    run_jobs(narrowed([job for job in remaining if built.can_run(job)], options.names), run, report)


def main():
    options = parse()
    group_names = groups_wanted(options)
    if options.list:
        return list_only(options, group_names)
    with lock_build_root():
        report, run = Report(options.strict), saved.Run(options)
        for number in (signal.SIGTERM, signal.SIGHUP):
            if signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
                signal.signal(number, signal.default_int_handler)
        try:
            build_and_run(options, group_names, run, report)
        except KeyboardInterrupt:
            report.interrupted = True
        if options.record_durations and report.jobs_done:
            durations.record(run.outcomes(), {job.full_name for job in selected(options, group_names)})
        if options.release and saved.tree_key() != run.tree:
            print("== the sources changed during this run, so --resume will not find its results")
    return report.close(options.json)


if __name__ == "__main__":
    sys.exit(main())
