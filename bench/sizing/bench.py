# SPDX-License-Identifier: Apache-2.0
"""What one replica needs for each SKU, level, customer, event and order: the basis of docs/scaling.md.

One node is filled in that order with the sample shop. After each kind it restarts, and the growth of its
anonymous memory and of a backup is divided by the number of rows. The table files vary too much with compaction.
"""

import functools
import json
import pathlib
import random
import sys
import time
from collections.abc import Callable
from typing import Any

from lib import Case, Sample, Unavailable
from lib.context import TOP, Context

TITLE = "memory, disk and CPU of one replica per SKU, level, customer, event and order"
ROUNDS = 1
SKUS, CUSTOMERS, EVENTS, ORDERS = 100_000, 100_000, 1_000_000, 10_000
SMOKE_SHARE = 5  # a run of one second takes so many times fewer rows; still fewer would vanish in the noise
IN_FLIGHT = 50
ORDER_LINES = 3
SETTLE_S = 3  # for the item counts, which are built after the start

sys.path.append(str(TOP / "bench" / "reads"))
try:
    import costly
except ImportError as error:
    MISSING = f"{error}; run deploy/install-deps"
else:
    MISSING = ""


def share_of(context: Context) -> int:
    return 1 if context.seconds > 1 else SMOKE_SHARE


def restarted(context: Context, process: Any, data: pathlib.Path) -> tuple[Any, int, int]:
    """Returns the new process, its port and its anonymous memory."""
    process.terminate()
    process.wait(300)
    process, port = context.node(data, start_s=600)
    time.sleep(SETTLE_S / share_of(context))
    status = pathlib.Path("/proc", str(process.pid), "status").read_text()
    return process, port, int(status.partition("RssAnon:")[2].split()[0]) * 1024


class Shop:
    def __init__(self, context: Context) -> None:
        self.context = context
        self.share = share_of(context)
        self.files, self.data = context.folder / "files", context.folder / "node"
        self.souk: list[Any] = [context.build / "bin" / "souk", "-o", "json"]
        context.run_json([*self.souk, "demo", "store", self.files, "--skus", SKUS // self.share,
                          "--customers", CUSTOMERS // self.share, "--events", EVENTS // self.share])
        self.process, self.port = context.node(self.data)
        self.load("locations")
        self.memory, self.disk = self.restart()

    def restart(self) -> tuple[int, int]:
        """Returns the node's memory, and the size of a backup."""
        self.process, self.port, memory = restarted(self.context, self.process, self.data)
        backup, _ = self.context.run_json([*self.souk, "--address", f"127.0.0.1:{self.port}", "backup", "create",
                                           self.context.folder / f"backup-{self.process.pid}"], timeout_s=600)
        return memory, int(backup["bytes"])

    def load(self, kind: str) -> int:
        file = self.files / f"{kind}.csv"
        self.context.run_json([*self.souk, "--address", f"127.0.0.1:{self.port}", "--deadline", "60s",
                               "import", kind, file], timeout_s=1800)
        with file.open("rb") as rows:
            return sum(1 for _ in rows) - 1

    def order(self) -> int:
        """Holds, commits and ships, one call each."""
        admin = json.loads((self.data / "ports.json").read_text())["admin"]
        client = costly.Client(f"127.0.0.1:{self.port}", f"127.0.0.1:{admin}", self.context.folder)
        skus = [f"ordered-{number}" for number in range(100)]
        costly.import_rows(client, "location", iter([{"location_id": "main"}]))
        costly.import_rows(client, "sku", ({"sku_id": sku} for sku in skus))
        costly.import_rows(client, "stock", ({"sku_id": sku, "location_id": "main", "on_hand": 10**9} for sku in skus))
        chance, count = random.Random(1), 0
        while count < ORDERS // self.share:
            carts = [{"reference": f"order-{count + number}",
                      "lines": [{"sku_id": sku, "quantity": 1} for sku in chance.sample(skus, ORDER_LINES)]}
                     for number in range(IN_FLIGHT)]
            holds = [{"hold_id": each.hold.hold_id} for each in client.call_all("CreateHold", carts)]
            client.call_all("CommitHold", holds)
            client.call_all("FulfilHold", holds)
            count += IN_FLIGHT
        return count

    def measure(self, add: Callable[[], int], _seconds: float) -> Sample:
        cpu_s = self.context.cpu_s([self.process.pid])
        rows = add()
        cpu_s = self.context.cpu_s([self.process.pid]) - cpu_s
        memory, disk = self.memory, self.disk
        self.memory, self.disk = self.restart()
        return Sample((self.memory - memory) / rows, cpu_s * 1e6 / rows,
                      extra={"rows": rows, "backup_bytes": round((self.disk - disk) / rows)})


def bare_skus(context: Context, _seconds: float) -> Sample:
    """The SKUs of the other benchmarks, on a node of their own: an id, a name and one level."""
    data, count = context.folder / "bare", SKUS // share_of(context)
    process, _ = context.node(data)
    process, port, empty = restarted(context, process, data)
    cpu_s = context.cpu_s([process.pid])
    context.run_json([context.build / "bin" / "souk-load", "--address", f"127.0.0.1:{port}", "--setup", "--keys", count,
                      "--mix", "read", "--seconds", "0.01", "--warmup", "0"], timeout_s=600)
    cpu_s = context.cpu_s([process.pid]) - cpu_s
    _, _, filled = restarted(context, process, data)
    return Sample((filled - empty) / count, cpu_s * 1e6 / count, extra={"rows": count})


def start(context: Context) -> list[Case]:
    if MISSING:
        raise Unavailable(MISSING)
    shop = Shop(context)
    files = {"SKU": "catalog", "level": "stock", "customer": "customers", "event": "events"}
    steps: dict[str, Callable[[], int]] = {name: functools.partial(shop.load, kind) for name, kind in files.items()}
    steps[f"shipped order of {ORDER_LINES} lines"] = shop.order
    # Rows can be added only once, so further rounds repeat the first.
    cases = [Case(name, "bytes", functools.cache(functools.partial(shop.measure, add))) for name, add in steps.items()]
    return [*cases, Case("bare SKU with one level", "bytes", functools.cache(functools.partial(bare_skus, context)))]
