# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy for lint.py: in parallel, and only on files whose inputs have changed."""
import concurrent.futures
import functools
import hashlib
import json
import os
import re
import shlex
import subprocess

import common
import tools

CONFIG = common.TOP / ".clang-tidy"
CACHE = tools.BUILD_ROOT / "tools" / "clang-tidy-cache"
# A build in batches hides a missing #include.
WARNINGS = ["-Wno-everything", "-Wreserved-identifier", "-Werror=implicit-function-declaration"]
FINDING = re.compile(r"^(\S+?):(\d+):\d+: (warning|error): (.*)$", re.MULTILINE)
GENERATED_HEADER = re.compile(r"^([^/\s]\S*\.(?:pb|grpc)-c\.h):", re.MULTILINE)


def run(command, directory):
    return subprocess.run(command, cwd=directory, capture_output=True, text=True,
                          errors="replace", check=False)


def prepared_build():
    """The build directory used last, with its generated headers up to date."""
    builds = [tools.BUILD_ROOT / preset for preset in ("release", "debug")]
    built = [build for build in builds if (build / ".ninja_log").exists()]
    build = max(built, key=lambda path: (path / ".ninja_log").stat().st_mtime, default=builds[0])

    def output_of(*command):
        done = run(command, common.TOP)
        if done.returncode != 0:
            raise RuntimeError(f"{shlex.join(map(str, command))}:\n{done.stdout}{done.stderr}")
        return done.stdout

    if not built:
        output_of("cmake", "--preset", "release", "-B", build)
    output_of("ninja", "-C", build, "build.ninja")
    headers = GENERATED_HEADER.findall(output_of("ninja", "-C", build, "-t", "targets", "all"))
    output_of("ninja", "-C", build, *headers)
    return build


def project_flags():
    """The include paths and definitions of all targets together, so that headers and fuzz
    targets, which the build does not compile, can be parsed too."""
    flags = set()
    entries = json.loads((prepared_build() / "compile_commands.json").read_text())
    for command in {entry["command"].partition(" -o ")[0] for entry in entries}:
        for flag in shlex.split(command.replace("-isystem ", "-isystem")):
            if flag.startswith(("-I", "-isystem", "-D")) and flag != "-DNDEBUG":
                flags.add(flag)
    return sorted(flags)


@functools.cache
def digest(path):
    return hashlib.sha256(path.read_bytes()).hexdigest()


def inspect(program, root, flags, path):
    """The files that `path` includes, and the findings in all of them as (file, text)."""
    listed = run(["cc", "-M", *flags, path], root)
    if listed.returncode != 0:
        return set(), [(path, f"{path}: {listed.stderr.strip()}")]
    inputs = [root / name for name in shlex.split(listed.stdout.replace("\\\n", " "))[1:]]
    command = [program, f"--config-file={CONFIG}", "--header-filter=.*", "--quiet", path, "--",
               *WARNINGS, *flags]
    key = json.dumps([command, [digest(file) for file in [CONFIG, *inputs]]])
    cached = CACHE / hashlib.sha256(key.encode()).hexdigest()
    included = {os.path.relpath(file, root) for file in inputs}
    if cached.exists():
        return included, json.loads(cached.read_text())
    done = run(command, root)
    findings = []
    for file, line, severity, text in FINDING.findall(done.stdout):
        name = os.path.relpath(root / file, root)
        # Code that does not compile counts against `path`, wherever the error is.
        findings.append((path if severity == "error" else name, f"{name}:{line}: {text}"))
    if done.returncode != 0:
        return included, [*findings, (path, f"{path}: clang-tidy: {done.stderr.strip()[-200:]}")]
    partial = cached.with_suffix(f".{os.getpid()}")
    partial.write_text(json.dumps(findings))
    partial.replace(cached)
    return included, findings


def clang_tidy(tree, paths):
    program = tools.llvm("clang-tidy")
    flags = ["-x", "c", "-std=c17", *([] if tree.planted else project_flags())]
    inspect_path = functools.partial(inspect, program, tree.root, flags)
    CACHE.mkdir(parents=True, exist_ok=True)
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = list(pool.map(inspect_path, [path for path in paths if path.endswith(".c")]))
        covered = set().union(*(included for included, _ in results))
        results += pool.map(inspect_path, [path for path in paths
                                           if path.endswith(".h") and path not in covered])
    return sorted({text for _, findings in results for file, text in findings if file in paths})
