# SPDX-License-Identifier: Apache-2.0
"""What a filter costs the server on a large catalogue, at default settings."""
from __future__ import annotations

import os
import pathlib
import sys
import time
from collections.abc import Callable

import session_files
import souk_node
from lib import Case, Peer, Sample, Unavailable
from lib.context import Context
from lib.released import programs

SKUS = 200_000
SHORT_SKUS = 4_000
BRANDS = 1_000  # so that one brand has 0.1% of the SKUs
COLOURS = 10
SKUS_PER_SESSION = 4
CLIENTS = 2
PLACEMENT = "for-you"
RELEASE = "release 0.1"
CPU_BAR = "ours_cpu_us <= 2000"
MEMORY_BAR = "ours <= 1000"

# Name, filter, the items it must give, and whether the targets apply.
FILTERS = (
    ("no filter", "", 20, False),
    ("equality, 10% match", 'attributes.colour = "c3"', 20, False),
    ("equality, 0.1% match", 'brand = "b7"', 20, True),
    ("equality, no match", 'brand = "zz"', 0, True),
    ("substring, 0.1% match", 'name:"by b7."', 20, False),
    ("price range, no match", "price < 1", 0, False),
    ("scan, no match", 'attributes.colour < "a"', 0, False),
    ("130 substrings, no match", " OR ".join(f"name:z{n}" for n in range(130)), 0, False),
)


def write_catalogue(folder: pathlib.Path, count: int, brands: int) -> pathlib.Path:
    path = folder / "filters-catalog.csv"
    with path.open("w", encoding="ascii") as out:
        out.write("sku_id,name,brand,category,price,currency,colour\n")
        for n in range(1, count + 1):
            brand = f"b{n % brands}"
            out.write(f"{n},Article {n} by {brand}.,{brand},d{n % 7}/s{n % 301},"
                      f"{n % 90 + 1}.99,EUR,c{n // brands % COLOURS}\n")
    return path


class Store(souk_node.Node):
    """A soukd at default settings whose allocations are counted."""

    def __init__(self, context: Context, soukd: pathlib.Path, name: str,
                 sessions: session_files.Sessions, files: dict[str, pathlib.Path], *options: str) -> None:
        self.context, self.sessions, self.runs = context, sessions, 0
        self.bin = context.build / "bin"
        folder = context.folder / f"souk-{name}"
        folder.mkdir()
        self.counter = context.folder / f"{name}.allocated"
        self.counter.write_bytes(bytes(8))
        preload = self.bin / "souk_allocated.so"
        if not preload.exists():
            raise Unavailable(f"{preload} is not built")
        self.process = context.spawn(
            [soukd, "--dir", folder, "--port", "0", *options],
            env={**os.environ, "LD_PRELOAD": str(preload), "SOUK_ALLOCATED": str(self.counter)})
        self.address = f"127.0.0.1:{self.port_of(folder / 'ports.json')}"
        self.bring_in("sessions", sessions.evidence, "--end", souk_node.END)
        for kind, path in files.items():
            self.bring_in(kind, path)
        time.sleep(min(souk_node.SETTLE_S, context.seconds))

    def warmup_s(self) -> float:
        """None, because the allocations of every call are counted."""
        return 0

    def allocated(self) -> int:
        return int.from_bytes(self.counter.read_bytes(), sys.byteorder)

    def filtered(self, text: str, expected: int | None) -> Callable[[float], Sample]:
        def run(seconds: float) -> Sample:
            allocated, cpu_s = self.allocated(), self.context.cpu_s([self.process.pid])
            seen, _ = self.context.run_json(self.command(
                seconds, "--mix", "recommend", "--placement", PLACEMENT, "--filter", text,
                "--clients", CLIENTS, "--deadline-ms", 60_000))
            cpu_s = self.context.cpu_s([self.process.pid]) - cpu_s
            if seen["failed"]:
                raise Unavailable(f"{seen['failed']} of {seen['ops']} recommendations failed")
            shown = seen["kinds"].get("recommend", {}).get("shown_mean")
            if None not in (expected, shown) and shown != expected:
                raise Unavailable(f"{shown} items per response instead of {expected}")
            calls = seen["ops"] + CLIENTS  # each client ends one more after the time is up
            return Sample((self.allocated() - allocated) / 1000 / calls, cpu_s * 1e6 / calls)
        return run


def cases(context: Context, short: bool) -> list[Case]:
    count = SHORT_SKUS if short else SKUS
    sessions = session_files.made_up(context, "filters", count // SKUS_PER_SESSION, count, 4,
                                     popular=0.8)
    stock = context.folder / "filters-stock.csv"
    stock.write_text("sku_id,location_id,on_hand\n" +
                     "".join(f"{n},main,9\n" for n in range(1, count + 1)), encoding="ascii")
    files = {"catalog": write_catalogue(context.folder, count, BRANDS // 10 if short else BRANDS),
             "stock": stock}
    ours = Store(context, context.build / "bin" / "soukd", "filters", sessions, files)
    released, why = None, "a short run leaves it out"
    try:
        if not short:
            released = Store(context, programs(context) / "soukd", "released", sessions, files)
    except Unavailable as error:
        why = str(error)
    made = []
    for name, text, expected, targets in FILTERS:
        bar = CPU_BAR if targets else ""
        peers = [Peer(RELEASE, released.filtered(text, None), bar=bar) if released
                 else Peer(RELEASE, bar=bar, why=why)]
        if targets:
            peers.append(Peer("souk, no filter", of=FILTERS[0][0], bar=MEMORY_BAR))
        made.append(Case(name, "kB allocated", ours.filtered(text, expected), peers))
    return made
