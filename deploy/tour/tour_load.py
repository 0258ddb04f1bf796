# SPDX-License-Identifier: Apache-2.0
"""A working shop in the background: holds, a warehouse stream, a watch and recommendations.
When it ends, every unit must be accounted for exactly once."""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import subprocess
import threading
import time
import uuid
from collections.abc import Iterator

from tour_node import CALL_LIMIT_S, POLL_S, Souk, check

SKUS = 24  # enough to reach every shard
UNITS = 1_000_000
PAUSE_S = 0.05
LOCATION = "load"


class Load:
    """Creates SKUs of its own. Every call must succeed within the client's own retries."""

    def __init__(self, souk: Souk, work: pathlib.Path) -> None:
        self.souk, self.name = souk, f"load-{uuid.uuid4().hex[:8]}"
        self.skus = [f"{self.name}-{number}" for number in range(SKUS)]
        self.watched = work / f"{self.name}.jsonl"
        self.held = dict.fromkeys(self.skus, 0)
        self.received = dict.fromkeys(self.skus, 0)
        self.recommendations = 0
        self.ending = threading.Event()
        souk.ask("location", "put", LOCATION)
        for sku in self.skus:
            souk.ask("sku", "put", sku, "--name", sku, "--brand", self.name)
            souk.ask("stock", "set", sku, LOCATION, UNITS)

    def command(self, *words: str) -> list[str]:
        return [self.souk.program, "--address", self.souk.address, *words]

    def buy(self) -> None:
        """Carts of two lines, which mostly lie on different shards."""
        turn = 0
        while not self.ending.wait(PAUSE_S):
            cart = self.skus[turn % SKUS], self.skus[(turn + 7) % SKUS]
            self.souk.ask("hold", "create", *(f"{sku}:1@{LOCATION}" for sku in cart), "--ttl", "1h")
            for sku in cart:
                self.held[sku] += 1
            turn += 1

    def recommend(self) -> None:
        while not self.ending.wait(2 * PAUSE_S):
            seed = self.skus[self.recommendations % SKUS]
            self.souk.ask("rec", "--placement", "similar", "--seed", seed, "--count", 3)
            self.recommendations += 1

    def receive(self) -> None:
        """One stream for the whole time, fed through a pipe."""
        words = "stock", "stream", "-", "--source", self.name, "--rejects", os.devnull
        with subprocess.Popen(self.command(*words, "-o", "json"), text=True, stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) as stream:
            assert stream.stdin is not None
            stream.stdin.write("sku_id,location_id,delta,reason\n")
            while not self.ending.wait(2 * PAUSE_S) and stream.poll() is None:
                for sku in self.skus[:SKUS // 2] if time.time() % 2 < 1 else self.skus[SKUS // 2:]:
                    stream.stdin.write(f"{sku},{LOCATION},+1,receipt\n")
                    self.received[sku] += 1
                stream.stdin.flush()
            _, talk = stream.communicate(timeout=CALL_LIMIT_S)
        check(stream.returncode == 0, f"the stream ended with {stream.returncode}: {talk}")

    def events(self) -> list[dict[str, int | str]]:
        return [json.loads(line) for line in self.watched.read_text().split("\n")[:-1]]

    def await_events(self, kind: str, count: int) -> None:
        deadline = time.monotonic() + CALL_LIMIT_S
        while (seen := sum(event["event"] == kind for event in self.events())) < count:
            check(time.monotonic() < deadline, f"the watch showed {seen} of {count} {kind} events")
            time.sleep(POLL_S)

    def check_books(self) -> None:
        """Each change moved one unit, so the watch must have shown every sum exactly once."""
        self.await_events("change", sum(self.held.values()) + sum(self.received.values()))
        events = self.events()
        for sku in self.skus:
            level = self.souk.ask("stock", "get", sku, LOCATION)
            wanted = UNITS + self.received[sku], self.held[sku]
            check((level["on_hand"], level["held"]) == wanted, f"{sku}: {level}, not {wanted}")
            sums = [int(event["on_hand"]) + int(event["held"]) for event in events
                    if event.get("sku_id") == sku]
            check(sums == list(range(UNITS, sum(wanted) + 1)),
                  f"the watch of {sku} skipped or repeated a change: {sums}")

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        words = "stock", "watch", *self.skus, "-o", "jsonl"
        with self.watched.open("w") as out, concurrent.futures.ThreadPoolExecutor() as threads, \
                subprocess.Popen(self.command(*words), stdout=out, stderr=subprocess.DEVNULL) as watch:
            try:
                self.await_events("level", SKUS)
                workers = [threads.submit(work) for work in (self.buy, self.recommend, self.receive)]
                yield
                self.ending.set()
                for worker in workers:
                    worker.result()
                self.check_books()
            finally:
                self.ending.set()
                watch.kill()

    def summary(self) -> str:
        return (f"{sum(self.held.values()) // 2} holds, {sum(self.received.values())} stream "
                f"updates and {self.recommendations} recommendations")
