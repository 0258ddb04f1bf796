# SPDX-License-Identifier: Apache-2.0
"""One large SKU shard beside the same catalogue in twelve, each on one node with two shard loops."""
import concurrent.futures
import functools
import pathlib
import shutil
import sys
import time
from collections.abc import Callable
from typing import Any

from lib import Case, Peer, Sample, Unavailable, threads
from lib.context import Context

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "recommend"))
import text_search

TITLE = "search, streams, verification, restart and split of one large SKU shard, beside twelve small ones"
ROUNDS = 3
SKUS, TRIAL_SKUS = 250_000, 2000
MANY_SHARDS = 12
SPLIT_SKUS = 32_000  # about 48 MiB


class Store:
    def __init__(self, context: Context, shards: int, skus: int) -> None:
        self.context, self.skus, self.runs = context, skus, 0
        self.folder = context.folder / f"node-{shards}-{skus}"
        self.start = functools.partial(context.node, self.folder,
                                       ["--sku-shards", shards, "--sku-shard-max-bytes", 0, "--shard-loops", 2])
        self.process, self.port = self.start()
        self.souk("location", "put", "load")
        for kind in ("catalog", "stock"):
            if self.souk("import", kind, context.folder / f"{kind}.csv")["rejected"]:
                raise Unavailable(f"souk import {kind} rejected rows")
        threads.await_quiet(context, [self.process])

    def run(self, program: str, *words: object) -> Any:
        return self.context.run_json([self.context.build / "bin" / program, "--address", f"127.0.0.1:{self.port}", *words])[0]

    def souk(self, *words: object) -> Any:
        return self.run("souk", "-o", "json", *words)

    def load(self, program: str, seconds: float, *words: object) -> Any:
        self.runs += 1
        seen = self.run(program, "--keys", self.skus, "--seconds", seconds, "--warmup", seconds / 10,
                        "--seed", self.runs, "--server", self.process.pid, *words)
        if seen.get("failed") or seen.get("refused"):
            raise Unavailable(f"{program} failed: {seen}")
        return seen

    def search(self, seconds: float, word: str, clients: int) -> Sample:
        seen = self.load("souk-load", seconds, "--mix", "recommend", "--placement", "search", "--query", word,
                         "--clients", clients, "--budget-ms", 1000)
        if not seen["kinds"]["recommend"]["shown_mean"]:
            raise Unavailable("the responses are empty")
        return Sample(seen["ops_per_s"], seen["cpu_us"])

    def stream(self, seconds: float) -> Sample:
        seen = self.load("bench_stock", seconds, "--kind", "absolute", "--batch", 500)
        threads.await_quiet(self.context, [self.process])
        return Sample(seen["updates_per_s"], seen["cpu_us"])

    def verify(self, seconds: float) -> Sample:
        """The 99th percentile of 500 writes a second, while the first shard is verified again and again."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            writes = pool.submit(self.load, "souk-load", seconds, "--mix", "adjust", "--rate", 500, "--clients", 1024)
            while not writes.done():
                self.souk("shard", "verify", 1, "--no-scrub")
        return Sample(writes.result()["p99_us"] / 1000)

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()

    def restart(self, _seconds: float) -> Sample:
        self.stop()
        began = time.monotonic()
        self.process, self.port = self.start()
        self.souk("stock", "get", "sku-000042", "load")
        took_s = time.monotonic() - began
        threads.await_quiet(self.context, [self.process])
        return Sample(took_s)

    def split(self, _seconds: float) -> Sample:
        """Splits the first shard, and then puts the unsplit store back."""
        unsplit = self.folder.with_suffix(".unsplit")
        self.stop()
        shutil.copytree(self.folder, unsplit)
        self.restart(0)
        shard_bytes = self.souk("status")["shards"][0]["memory_bytes"]
        began, cpu_s = time.monotonic(), self.context.cpu_s([self.process.pid])
        self.souk("shard", "split", 1)
        took_s, cpu_s = time.monotonic() - began, self.context.cpu_s([self.process.pid]) - cpu_s
        self.stop()
        shutil.rmtree(self.folder)
        unsplit.rename(self.folder)
        return Sample(took_s, cpu_s * 1e6, extra={"shard_bytes": shard_bytes})


def write_files(context: Context, skus: int, words: list[str]) -> None:
    catalogue = context.folder / "catalog.csv"
    text_search.write_catalogue(catalogue, skus, words)
    header, *rows = catalogue.read_text(encoding="ascii").splitlines(keepends=True)
    # The load generators expect these ids.
    catalogue.write_text(header + "".join(f"sku-{n:06},{row.partition(',')[2]}" for n, row in enumerate(rows)), encoding="ascii")
    (context.folder / "stock.csv").write_text(
        "sku_id,location_id,on_hand\n" + "".join(f"sku-{n:06},load,1000\n" for n in range(skus)), encoding="ascii")


def start(context: Context) -> list[Case]:
    skus = TRIAL_SKUS if context.seconds * context.rounds <= 1 else SKUS
    words = text_search.vocabulary()
    split_skus = skus * SPLIT_SKUS // SKUS
    write_files(context, split_skus, words)
    full = Store(context, 1, split_skus)
    write_files(context, skus, words)
    one, many = Store(context, 1, skus), Store(context, MANY_SHARDS, skus)
    measures: list[tuple[str, str, Callable[..., Sample]]] = [
        ("search, one client", "response/s", functools.partial(Store.search, word=words[0], clients=1)),
        ("search, 8 clients", "response/s", functools.partial(Store.search, word=words[0], clients=8)),
        ("writes during verify, p99", "ms", Store.verify),
        ("warehouse stream", "update/s", Store.stream),
        ("restart", "s", Store.restart)]
    return [Case(name, unit, functools.partial(measure, one), [Peer(f"{MANY_SHARDS} shards", functools.partial(measure, many))])
            for name, unit, measure in measures] + [Case("split at the default limit", "s", full.split)]
