# SPDX-License-Identifier: Apache-2.0
"""A file of invoices brought in, each row durable, on a fresh node each time.

SOUK_ONLINE_RETAIL names the real UCI file (.csv or .csv.xz); without it the invoices are made
up from a seed in the same columns: as many lines per invoice, the same share of returns, of
lines without a customer and of descriptions that differ. SOUK_RELEASED_BIN names the programs of an earlier release to compare
with.
"""
import copy
import csv
import itertools
import os
import pathlib
import random
import subprocess
import time
from collections.abc import Callable

from lib import Case, Peer, Sample, Unavailable
from lib.context import Context

TITLE = "souk import: rows of the file per second, durable"

ROWS_PER_S = 60_000  # of the made-up file, for each second asked for
ROWS_MAX = 370_000
STOCK_CODES = 3_900
CUSTOMERS = 4_300
SEED = 1
UPDATE_ROWS_PER_S = 20_000
LOCATIONS = 10
# The header and the row of each kind that is compared with the store before it is written.
UPDATES = {"catalog": ("sku,name,price,currency", "S{key},Item {key},{value}.50,EUR"),
           "stock": ("sku,location,qty", "S{key},L{location},{value}"),
           "prices": ("sku,price,currency,min_quantity", "S{key},{value}.25,EUR,5"),
           "customers": ("customer_id,tier,marketing_consent", "C{key},{value},yes")}


def make_up(path, rows):
    """Popularity falls with the rank, as it does in shops."""
    chance = random.Random(SEED)
    codes = [f"{20000 + i}{'' if i % 3 else 'A'}" for i in range(STOCK_CODES)]
    weights = list(itertools.accumulate(1 / (i + 3) ** 0.7 for i in range(STOCK_CODES)))
    with open(path, "w", newline="", encoding="utf-8") as out:
        write = csv.writer(out).writerow
        write(["InvoiceNo", "StockCode", "Description", "Quantity", "InvoiceDate", "UnitPrice",
               "CustomerID", "Country"])
        invoice, written, at = 536365, 0, 1291190760
        while written < rows:
            back = chance.random() < 0.02
            customer = "" if chance.random() < 0.25 else f"{12346 + chance.randrange(CUSTOMERS)}.0"
            when = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(at))
            for code in chance.choices(codes, cum_weights=weights,
                                       k=min(rows - written, 1 + int(chance.expovariate(1 / 20)))):
                write([f"C{invoice}" if back else invoice, code, f"ITEM NUMBER {code}",
                       -1 if back else 1 + int(chance.expovariate(0.2)), when,
                       f"{1 + int(code[:5]) % 1000 / 100:.2f}", customer, "United Kingdom"])
                written += 1
            invoice += 1
            at += chance.randrange(1200)


def count_rows(path):
    """Records, not lines: descriptions may be quoted."""
    if path.suffix == ".xz":
        with subprocess.Popen(["xzcat", str(path)], stdout=subprocess.PIPE, text=True,
                              errors="replace") as opened:
            return sum(1 for _ in csv.reader(opened.stdout)) - 1
    with open(path, newline="", encoding="utf-8", errors="replace") as opened:
        return sum(1 for _ in csv.reader(opened)) - 1


class Import:
    def __init__(self, context, name="ours", kind="online-retail"):
        self.name = name
        self.kind = kind
        self.context = context
        self.bin = context.build / "bin"
        for name in ("soukd", "souk"):
            if not (self.bin / name).exists():
                raise Unavailable(f"{self.bin / name} is not built")
        self.files = {}
        self.turn = 0

    def file_for(self, seconds):
        real = os.environ.get("SOUK_ONLINE_RETAIL")
        rows = min(ROWS_MAX, int(ROWS_PER_S * seconds))
        key = real or rows
        if key not in self.files:
            path = pathlib.Path(real) if real else self.context.folder / f"retail-{rows}.csv"
            if not real:
                make_up(path, rows)
            self.files[key] = (path, count_rows(path))
        return self.files[key]

    def events(self, seconds):
        """The events of the synthetic store."""
        rows = min(ROWS_MAX, int(ROWS_PER_S * seconds))
        store = self.context.folder / f"store-{rows}"
        if not store.exists():
            self.context.run_json([self.bin / "souk", "-o", "json", "demo", "store", store,
                                   "--events", rows])
        return store / "events.csv", rows

    def run(self, seconds):
        path, rows = self.file_for(seconds) if self.kind == "online-retail" else self.events(seconds)
        self.turn += 1
        process, port = self.context.node(self.context.folder / f"{self.name}-{self.kind}-{self.turn}")
        rejects = self.context.folder / "rejects.csv"
        started = time.monotonic()
        seen, client_cpu_s = self.context.run_json(
            [self.bin / "souk", "--address", f"127.0.0.1:{port}", "-o", "json", "import",
             self.kind, path, "--rejects", rejects], timeout_s=600)
        took = time.monotonic() - started
        cpu_s = client_cpu_s + self.context.cpu_s([process.pid])
        process.terminate()
        process.wait(60)
        return Sample(rows / took, cpu_s * 1e6 / rows,
                      extra={"rows_of_file": rows, "records_applied": seen["applied"],
                             "rejected": seen["rejected"]})


class Update:
    """Files that change every value of a filled store. All clients use one node."""

    def __init__(self, context: Context) -> None:
        self.context = context
        self.souk = context.build / "bin" / "souk"
        self.node = None
        self.filled = 0
        self.turn = 0

    def load(self, souk: pathlib.Path, kind: str, lines: list[str], options: tuple = ()) -> Sample:
        if not os.access("/usr/bin/time", os.X_OK):
            raise Unavailable("time is not installed")
        self.node = self.node or self.context.node(self.context.folder / "filled")
        process, port = self.node
        path, peak = self.context.folder / "update.csv", self.context.folder / "peak"
        path.write_text("\n".join(lines) + "\n")
        server_cpu_s = self.context.cpu_s([process.pid])
        started = time.monotonic()
        seen, client_cpu_s = self.context.run_json(
            ["/usr/bin/time", "-f", "%M", "-o", peak, souk, "--address", f"127.0.0.1:{port}", "-o", "json",
             "import", kind, path, "--again", self.turn, *options], timeout_s=600)
        took = time.monotonic() - started
        cpu_s = client_cpu_s + self.context.cpu_s([process.pid]) - server_cpu_s
        return Sample(seen["applied"] / took, cpu_s * 1e6 / seen["applied"],
                      extra={"rows_of_file": seen["rows"], "client_peak_mib": int(peak.read_text()) // 1024})

    def lines(self, kind: str, keys: int, locations: int = 1) -> list[str]:
        self.turn += 1
        header, row = UPDATES[kind]
        return [header, *(row.format(key=key, location=location, value=100 + self.turn)
                          for key in range(keys) for location in range(locations))]

    def side(self, souk: pathlib.Path, kind: str, locations: int = 1, undo: bool = False) -> Callable[[float], Sample]:
        def run(seconds: float) -> Sample:
            keys = int(UPDATE_ROWS_PER_S * seconds)
            if self.filled < keys:
                self.filled = keys
                self.load(self.souk, "locations", ["location_id", *(f"L{i}" for i in range(LOCATIONS))])
                for other in UPDATES:
                    self.load(self.souk, other, self.lines(other, keys))
            undo_file = self.context.folder / "update.undo"
            undo_file.unlink(missing_ok=True)
            return self.load(souk, kind, self.lines(kind, keys, locations), ("--undo", undo_file) if undo else ())
        return run

    def cases(self) -> list[Case]:
        programs = os.environ.get("SOUK_RELEASED_BIN")
        earlier = [pathlib.Path(programs) / "souk"] if programs else []
        return [*(Case(f"{kind} update", "rows/s", self.side(self.souk, kind),
                       peers=[Peer("earlier release", self.side(souk, kind), bar="ratio >= 0.9") for souk in earlier])
                  for kind in UPDATES),
                Case("stock with --undo", "rows/s", self.side(self.souk, "stock", undo=True)),
                Case("ten times the stock with --undo", "rows/s", self.side(self.souk, "stock", LOCATIONS, undo=True))]


def released(context, kind):
    programs = os.environ.get("SOUK_RELEASED_BIN")
    if not programs:
        return []
    earlier = copy.copy(context)
    earlier.build = pathlib.Path(programs).parent
    return [Peer("earlier release", Import(earlier, "earlier", kind).run, bar="cpu_ratio <= 1.2")]


def start(context):
    return [Case("online retail", "rows/s", Import(context).run, bar="ours >= 50000",
                 peers=released(context, "online-retail")),
            Case("events", "rows/s", Import(context, kind="events").run,
                 peers=released(context, "events")),
            *Update(context).cases()]
