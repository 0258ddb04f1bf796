# SPDX-License-Identifier: Apache-2.0
"""What the archive costs checkout, and how long a day of it takes to restore."""
import argparse
import contextlib
import functools
import pathlib
import subprocess
import sys
import time
from collections.abc import Iterator

from lib import Case, Peer, Sample, Unavailable
from lib.context import TOP, Context
from lib.programs import measured

sys.path.append(str(TOP / "bench" / "checkout"))
import carts
from souk_shop import SHOPPERS, SoukShop

TITLE = "checkouts with and without souk backup archive, and the restore of a day"
ROUNDS = 3
SKUS, SKU_SHARDS, CARTS = 5000, 4, 20_000
STEADY_PER_S = 40  # from each of three clients
INTERVAL_S = 15  # the default
DAY_CUTS, DAY_CHECKOUTS = 5760, 100_000
TRIAL_CUTS, TRIAL_CHECKOUTS = 20, 100
DAY_MAX_S = 1800


class ArchivedShop(SoukShop):
    def __init__(self, context: Context) -> None:
        super().__init__(context, SKUS, SKU_SHARDS)
        self.trial = context.seconds * context.rounds <= 1
        self.carts = carts.write(carts.shortened(carts.synthetic(CARTS, SKUS), 5), context.folder / "carts.txt")

    @contextlib.contextmanager
    def archiving(self, *options: str) -> Iterator[tuple[pathlib.Path, subprocess.Popen[bytes]]]:
        location = self.folder / f"vault-{self.runs}"
        self.ask("backup", "archive", location, "--once")
        archiver = self.context.spawn([self.bin / "souk", "--address", ",".join(self.addresses),
                                       "backup", "archive", location, *options])
        yield location, archiver
        if archiver.poll() is not None:
            raise Unavailable("the archiver has ended")
        archiver.kill()
        archiver.wait()
        self.ask("backup", "forget-archive")

    def steady(self, archived: bool, seconds: float) -> Sample:
        """Lasts whole intervals, so that every checkout is archived. The CPU is that of the nodes and the archiver."""
        seconds = seconds if self.trial else max(2, round(seconds / INTERVAL_S)) * INTERVAL_S
        with self.archiving() if archived else contextlib.nullcontext() as archive:
            time.sleep(0 if self.trial else 1)
            pids = [process.pid for process in (*self.processes, *(archive[1:] if archive else ()))]
            before = self.context.cpu_s(pids)
            seen = self.load(SHOPPERS, seconds, "--carts", self.carts, "--rate", STEADY_PER_S)
            cpu_s = self.context.cpu_s(pids) - before
        if reasons := [one["reasons"] for one in seen if one["reasons"]]:
            raise Unavailable(f"checkouts failed: {reasons}")
        p50, p90, p99 = (max(one[f"p{percent}_us"] for one in seen) for percent in (50, 90, 99))
        return Sample(sum(one["ops_per_s"] for one in seen), cpu_s * 1e6 / sum(one["ops"] for one in seen), p50, p90, p99)

    def day(self, _seconds: float) -> Sample:
        cuts, wanted = (TRIAL_CUTS, TRIAL_CHECKOUTS) if self.trial else (DAY_CUTS, DAY_CHECKOUTS)
        checkouts, end = 0, time.monotonic() + DAY_MAX_S
        with self.archiving("--interval", "20ms") as (location, _):
            while checkouts < wanted or len(list(location.glob("archive/*.archive"))) < cuts:
                if time.monotonic() > end:
                    raise Unavailable(f"the day took over {DAY_MAX_S} s")
                if checkouts < wanted:
                    checkouts += sum(one["ops"] for one in self.load(SHOPPERS, 1 if self.trial else 5, "--carts", self.carts))
                time.sleep(0.5)
        fetched = self.folder / "fetched"
        seen, fetch_cpu_s = self.context.run_json([self.bin / "souk", "-o", "json", "backup", "fetch", location, fetched])
        sample = measured([self.bin / "soukd", "--dir", self.folder / "restored", "--restore", fetched, "--no-serve"], checkouts)
        sample.extra.update(checkouts=checkouts, cuts=seen["archive_files"], mib=seen["archive_bytes"] / 2**20,
                            cpu_s=fetch_cpu_s + sample.cpu_us * checkouts / 1e6)
        return sample


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--no-day", action="store_true", help="leave out the restore, whose day takes minutes to write")


def phases(context: Context) -> Iterator[list[Case]]:
    shop = ArchivedShop(context)
    yield [Case("steady checkouts, archived", "checkout/s", functools.partial(shop.steady, True),
                [Peer("no archive", functools.partial(shop.steady, False), "cpu_ratio <= 1.05")])]
    if not context.options.no_day:
        yield [Case("restore of a day", "checkout/s", shop.day, bar="cpu_s <= 300", once=True)]
