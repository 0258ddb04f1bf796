# SPDX-License-Identifier: Apache-2.0
"""Backup and restore of one node, at two sizes; the smaller is the larger one's peer."""
import shutil
import time
from pathlib import Path

from lib import Case, Peer, Sample
from lib.context import Context
from lib.programs import measured

TITLE = "souk backup create and soukd --restore at 100,000 and 1,000,000 levels"
ROUNDS = 3
SIZES = (100_000, 1_000_000)
SMOKE_SIZES = (1_000, 10_000)  # for --seconds below 2


class Store:
    """A running node with so many levels, and a backup of it."""

    def __init__(self, context: Context, levels: int) -> None:
        self.context, self.levels = context, levels
        self.bin: Path = context.build / "bin"
        self.backup_dir: Path = context.folder / f"backup-{levels}"
        self.process, port = context.node(context.folder / f"node-{levels}")
        self.address = f"127.0.0.1:{port}"
        context.run_json([self.bin / "souk-load", "--address", self.address, "--setup", "--keys",
                          levels, "--seconds", "0.1", "--warmup", "0"], timeout_s=900)
        self.create = [self.bin / "souk", "--address", self.address, "-o", "json", "backup",
                       "create", self.backup_dir]
        context.run_json(self.create)

    def backup(self, _seconds: float) -> Sample:
        shutil.rmtree(self.backup_dir)
        before = self.context.cpu_s([self.process.pid])
        started = time.monotonic()
        seen, cpu_s = self.context.run_json(self.create)
        took = time.monotonic() - started
        cpu_s += self.context.cpu_s([self.process.pid]) - before
        return Sample(self.levels / took, cpu_s * 1e6 / self.levels,
                      extra={"seconds": took, "pause_ms": seen["pause_ms"],
                             "mib": seen["bytes"] / 2**20})

    def restore(self, _seconds: float) -> Sample:
        target = self.context.folder / "restored"
        sample = measured([self.bin / "soukd", "--dir", target, "--restore", self.backup_dir,
                           "--no-serve"], self.levels)
        shutil.rmtree(target)
        return sample


def start(context: Context) -> list[Case]:
    small, large = (Store(context, size) for size in (SIZES if context.seconds >= 2 else SMOKE_SIZES))
    cases = []
    for name in "backup", "restore":
        first = f"{name}, {small.levels:,} levels"
        cases += [Case(first, "levels/s", getattr(small, name)),
                  Case(f"{name}, {large.levels:,} levels", "levels/s", getattr(large, name),
                       [Peer("a tenth of the levels", of=first, bar="ratio >= 0.7")])]
    return cases
