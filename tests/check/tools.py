# SPDX-License-Identifier: Apache-2.0
"""Finds the tools whose verdict depends on their version, or raises common.Skip."""
import fcntl
import os
import pathlib
import re
import shutil
import subprocess
import sys

import common

BUILD_ROOT = pathlib.Path(os.environ.get("SOUK_BUILD_ROOT") or common.TOP / "build").resolve()
LLVM_VERSION = 14
RUFF_VERSION = "0.17.8"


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
