# SPDX-License-Identifier: Apache-2.0
"""Finds the tools whose verdict depends on their version, or raises common.Skip."""
import fcntl
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

import common

BUILD_ROOT = pathlib.Path(os.environ.get("SOUK_BUILD_ROOT") or common.TOP / "build").resolve()
LLVM_VERSION = 14
RUFF_VERSION = "0.17.8"
ESLINT_PACKAGES = ("eslint@9.39.1", "@eslint/js@9.39.1", "globals@16.5.0", "typescript-eslint@8.46.4",
                   "typescript@5.9.3")
NPM_TRIES = 2
NPM_FAILURE_KEPT_S = 300


def installed(name):
    if shutil.which(name) is None:
        raise common.Skip(f"probe failed: no {name} on the PATH; run deploy/install-deps")
    return name


def llvm(name):
    """clang-format or clang-tidy. Each LLVM release formats and warns differently."""
    for program in filter(shutil.which, (f"{name}-{LLVM_VERSION}", name)):
        done = subprocess.run([program, "--version"], capture_output=True, text=True, check=False)
        if re.search(rf"version {LLVM_VERSION}\.", done.stdout):
            return program
    raise common.Skip(f"probe failed: no {name} of LLVM {LLVM_VERSION} (Debian 12) on the PATH")


def ruff():
    """Debian 12 has no ruff, so the pinned version is installed from PyPI on first use."""
    directory = BUILD_ROOT / "tools" / f"ruff-{RUFF_VERSION}"
    program = directory / "bin" / "ruff"
    directory.mkdir(parents=True, exist_ok=True)
    with open(directory / "lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not program.exists():
            done = subprocess.run(
                [sys.executable, "-m", "pip", "install", "--quiet", "--upgrade", "--retries=1",
                 "--timeout=30", "--only-binary=:all:", f"--target={directory}",
                 f"ruff=={RUFF_VERSION}"], capture_output=True, text=True, check=False)
            if not program.exists():
                cause = (done.stderr.strip().splitlines() or ["no output"])[-1]
                raise common.Skip(f"probe failed: pip install ruff=={RUFF_VERSION}: {cause}")
    return str(program)


def npm_install(directory, program, packages):
    """Why npm could not install them, or an empty string."""
    cause = ""
    for number in range(NPM_TRIES):
        done = subprocess.run(
            ["npm", "install", "--no-audit", "--no-fund", "--fetch-retries=1",
             "--fetch-timeout=30000", "--prefix", str(directory), *packages],
            capture_output=True, text=True, check=False)
        if done.returncode == 0 and program.exists():
            return ""
        cause = (done.stderr.strip().splitlines() or ["no output"])[0]
        time.sleep(number)
    return cause


def npm(name, *packages):
    """The program of pinned npm packages, installed on first use."""
    directory = BUILD_ROOT / "tools" / "-".join([name, *(each.rpartition("@")[2] for each in packages)])
    program = directory / "node_modules" / ".bin" / name
    failure = directory / "failure"
    installed("npm")
    directory.mkdir(parents=True, exist_ok=True)
    # A check and its self-test run side by side, and ask an absent registry only once.
    with open(directory / "lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if program.exists():
            return program
        if not failure.exists() or time.time() - failure.stat().st_mtime > NPM_FAILURE_KEPT_S:
            failure.write_text(npm_install(directory, program, packages), encoding="utf-8")
        cause = failure.read_text(encoding="utf-8")
    if cause:
        raise common.Skip(f"probe failed: npm install {packages[0]}: {cause}")
    return program
