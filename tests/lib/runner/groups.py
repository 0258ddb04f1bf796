# SPDX-License-Identifier: Apache-2.0
"""Finds the tests by where they lie; no list names them.

    check      tests/check/*.py that are executable, each also with --self-test
    unit       build/release/bin/tests/test_*      (unit-asan: the same in build/asan)
    unit-tsan  the programs named in tests/tsan.list, in build/tsan
    fuzz       build/fuzz/bin/fuzz/fuzz_*
    corpus     build/asan/bin/fuzz/fuzz_*, on the files of tests/fuzz/corpus
    bench      each benchmark of bench/run for a second
    <folder>   tests/<folder>/*.sh that are executable
"""
import os

from . import jobs, places, programs, tiers

NOT_SCRIPTS = {"lib", "check", "unit", "fuzz"}
UNIT_PRESETS = {"unit": "release", "unit-asan": "asan", "unit-tsan": "tsan"}
FUZZ_PRESETS = {"fuzz": "fuzz", "corpus": "asan"}
# The groups that have no test in the default tier.
GROUP_TIERS = {"unit-asan": tiers.CI, "unit-tsan": tiers.CI, "corpus": tiers.CI,
               "fuzz": tiers.MANUAL, "bench": tiers.MANUAL}
# The checks that need LLVM, Node.js, Go or Java.
CI_CHECKS = {"format", "lint", "proto", "sdk"}
# Under ASan only in a slice: long random runs of the simulator and its checkers.
LONG_UNDER_ASAN = {"test_crash", "test_raft_schedules", "test_sim", "test_sim_check"}
# The checks that read a build; the simulator links every library that must be pure.
CHECK_TARGETS = {"symbols": ["souk-sim"], "lint": ["souk_proto"]}
FUZZ_TOTAL_S = 40
# Estimates for jobs without a recorded duration. The scripts of these groups compute; others mostly wait.
BUSY_GROUPS = {"api", "coverage", "model", "mutants", "sim"}
WAITING_CORES = 0.55
LENGTH_PER_TIMEOUT = 0.1
# Factors on timeouts.
LONG_FACTOR = 10 if os.environ.get("SOUK_TEST_LONG") else 1
PRESET_FACTORS = {"asan": 4, "tsan": 10}


def executables(folder, pattern):
    if not folder.is_dir():
        return []
    return sorted(path for path in folder.glob(pattern)
                  if path.is_file() and os.access(path, os.X_OK))


def tsan_programs():
    path = places.TESTS / "tsan.list"
    if not path.exists():
        return []
    lines = (line.partition("#")[0].strip() for line in path.read_text().splitlines())
    return [line for line in lines if line]


def script_groups():
    folders = (path for path in sorted(places.TESTS.iterdir())
               if path.is_dir() and path.name not in NOT_SCRIPTS)
    return [path.name for path in folders if executables(path, "*.sh")]


def has_fuzz_targets():
    return any((places.TESTS / "fuzz").glob("fuzz_*.c"))


def all_groups():
    groups = ["check", "unit", "unit-asan"]
    if tsan_programs():
        groups.append("unit-tsan")
    if has_fuzz_targets():
        groups += FUZZ_PRESETS
    groups += script_groups()
    if (places.TOP / "bench" / "run").exists():
        groups.append("bench")
    return groups


def presets_to_configure(group, preset):
    """The build that has to be configured before the group's programs are known."""
    if group in UNIT_PRESETS:
        return [preset if preset and group == "unit" else UNIT_PRESETS[group]]
    return [FUZZ_PRESETS[group]] if group in FUZZ_PRESETS else []


def check_jobs():
    found = []
    for path in executables(places.TESTS / "check", "*.py"):
        command = ["/usr/bin/python3", str(path)]
        needs = {"release": CHECK_TARGETS[path.stem]} if path.stem in CHECK_TARGETS else {}
        # Without its cache, clang-tidy alone takes about seven minutes of one core.
        timeout_s = places.TIMEOUT_S * (8 if path.stem in CI_CHECKS else 1)
        tier = tiers.CI if path.stem in CI_CHECKS else tiers.DEFAULT
        found.append(jobs.Job("check", path.stem, command, "script", needs=needs,
                              timeout_s=timeout_s, length_s=timeout_s * LENGTH_PER_TIMEOUT, tier=tier,
                              cores=places.JOBS if path.stem == "lint" else 1.0))
        found.append(jobs.Job("check", f"{path.stem}-can-fail", command + ["--self-test"],
                              "script", tier=tier))
    return found


def unit_jobs(group, preset, quick):
    build = places.folder_of(preset)
    names = programs.declared(build, "tests")
    if group == "unit-tsan":
        names = [name for name in names if name in tsan_programs()]
    if quick:
        names = [name for name in names if not name.endswith("_slow")]
    environment = {
        "ASAN_OPTIONS": "detect_leaks=1:detect_stack_use_after_return=1",
        "UBSAN_OPTIONS": "print_stacktrace=1",
    }
    suppressions = places.TESTS / "tsan.suppressions"
    environment["TSAN_OPTIONS"] = "ignore_noninstrumented_modules=1" + (
        f":suppressions={suppressions}" if suppressions.exists() else "")
    return [jobs.Job(group, name, [str(build / "bin" / "tests" / name)], "unit",
                     environment=environment, timeout_s=places.TIMEOUT_S * max(2, LONG_FACTOR),
                     tier=tiers.SLICED if group == "unit-asan" and name in LONG_UNDER_ASAN
                     else GROUP_TIERS.get(group, tiers.DEFAULT),
                     needs={preset: [name]}) for name in names]


def fuzz_jobs():
    build = places.folder_of("fuzz")
    names = programs.declared(build, "fuzz")
    each = max(1, min(5, FUZZ_TOTAL_S * places.JOBS // max(1, len(names))))
    return [jobs.Job("fuzz", name,
                     [str(build / "bin" / "fuzz" / name), f"-max_total_time={each}", "-timeout=10",
                      "-rss_limit_mb=2048"],
                     "fuzz", timeout_s=each + 60, needs={"fuzz": [name]}, tier=GROUP_TIERS["fuzz"],
                     cores=1.0, soak="yes")
            for name in names]


def corpus_jobs():
    build = places.folder_of("asan")
    return [jobs.Job("corpus", name,
                     [build / "bin" / "fuzz" / name,
                      *sorted((places.TESTS / "fuzz" / "corpus" / name).glob("*"))],
                     "script", needs={"asan": [name]}, tier=GROUP_TIERS["corpus"])
            for name in programs.declared(build, "fuzz")]


def script_needs(header, preset):
    """The targets by preset. A target without `PRESET:` is built in each of the script's presets."""
    items = [item.rpartition(":") for item in header.get("targets", "programs").split()]
    presets = header.get("presets", "" if all(owner for owner, _, _ in items) else "release").split()
    needs = {}
    for name in dict.fromkeys(presets + [owner for owner, _, _ in items if owner]):
        if name != "none":
            targets = [target for owner, _, target in items if owner == name or (not owner and name in presets)]
            needs.setdefault(preset if name == "release" else name, []).extend(targets or ["programs"])
    return needs


def script_jobs(group, preset):
    found = []
    for path in executables(places.TESTS / group, "*.sh"):
        header = jobs.header_of(path)
        timeout_s = float(header.get("timeout", places.TIMEOUT_S))
        found.append(jobs.Job(
            group, path.stem, [str(path), str(places.folder_of(preset))], "script",
            timeout_s=timeout_s * LONG_FACTOR * PRESET_FACTORS.get(preset, 1),
            environment={"SOUK_BUILD_ROOT": str(places.BUILD)}, alone="alone" in header,
            tier=tiers.of_script(path, header), soak=header.get("soak", ""),
            length_s=timeout_s * LENGTH_PER_TIMEOUT, cores=1.0 if group in BUSY_GROUPS else WAITING_CORES,
            needs=script_needs(header, preset), releases=header.get("releases", "").split()))
    return found


def bench_jobs():
    folders = sorted(path.parent.name for path in (places.TOP / "bench").glob("*/bench.py"))
    return [jobs.Job("bench", name, ["/usr/bin/python3", "-m", "runner.bench_smoke", name], "script",
                     length_s=20.0, cores=1.1, needs={"release": ["all"]}, tier=GROUP_TIERS["bench"])
            for name in folders]


def jobs_of(group, preset=None, quick=False):
    if group == "check":
        return check_jobs()
    if group in UNIT_PRESETS:
        wanted = preset if preset and group == "unit" else UNIT_PRESETS[group]
        return unit_jobs(group, wanted, quick)
    if group == "fuzz":
        return fuzz_jobs()
    if group == "corpus":
        return corpus_jobs()
    if group == "bench":
        return bench_jobs()
    return script_jobs(group, preset or "release")
