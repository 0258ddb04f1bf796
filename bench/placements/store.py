# SPDX-License-Identifier: Apache-2.0
"""One or six nodes at default settings that hold a shop, and their CPU time per request."""
import collections
import importlib
import pathlib
import random
import subprocess
import tempfile
import time
import uuid
from collections.abc import Callable
from typing import Any

from lib import Sample, Unavailable, api, threads
from lib.context import Context
from shops import SEED, Shop

COUNT = 10
OPEN_REQUESTS = 4
REQUESTS_PER_BASKET = 100
TIMEOUT_S = 60
Request = Callable[[str, list[str]], dict[str, Any]]


def messages(name: str) -> Any:
    return importlib.import_module(f"souk.v1.{name}_pb2")


class Store:
    def __init__(self, context: Context, programs: pathlib.Path, shop: Shop, nodes: int, trains: bool) -> None:
        self.context, self.programs, self.shop = context, programs, shop
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=context.folder))
        self.processes: list[Any] = []
        self.addresses: list[str] = []
        self.rng = random.Random(SEED)
        self.arrived = 0
        self.add("--hash-seed", SEED, *(("--customer-shards", 4) if nodes > 1 else ()))
        if nodes > 1:
            self.grow(nodes)
        self.souk("rec", "ranker", "off")
        self.souk("import", *shop.import_words, "--rejects", self.folder / "rejects.csv")
        if trains:
            self.souk("rec", "train", "--wait")
            self.souk("rec", "ranker", "on")
            threads.await_quiet(context, self.processes)
        # Each customer asks equally often, with their next basket as the page or cart.
        self.visits = list(dict(reversed(shop.baskets)).items())

    def add(self, *options: object) -> None:
        name = f"n{len(self.processes) + 1}"
        process, port = self.context.node(self.folder / name, ["--name", name, *options], programs=self.programs)
        self.processes.append(process)
        self.addresses.append(f"127.0.0.1:{port}")

    def souk(self, *words: object) -> Any:
        return self.context.run_json([self.programs / "souk", "--address", self.addresses[0], "-o", "json", *words],
                                     timeout_s=900)[0]

    def grow(self, nodes: int) -> None:
        peer = self.souk("cluster", "init")["peer_address"]
        names = ", ".join(f"{{name: n{node + 1}, zone: {'abc'[node % 3]}}}" for node in range(nodes))
        manifest = self.folder / "cluster.yaml"
        manifest.write_text(f"apiVersion: souk.dev/v1\nkind: Cluster\nspec: {{nodes: [{names}]}}\n")
        self.souk("apply", "-f", manifest)
        while len(self.processes) < nodes:
            self.add("--join", peer)
        self.souk("apply", "-f", manifest, "--wait", "--timeout", "300s")

    def restart(self) -> None:
        """Empties the caches of a single node."""
        process: subprocess.Popen[bytes] = self.processes.pop()
        process.terminate()
        process.wait(TIMEOUT_S)
        self.addresses.clear()
        self.add()

    def record_basket(self, channel: Any) -> None:
        customer, items = self.shop.baskets[self.arrived % len(self.shop.baskets)]
        self.arrived += 1
        request = messages("event").RecordEventsRequest(events=[
            {"event_id": uuid.uuid4().hex, "customer_id": customer, "sku_id": item, "kind": self.shop.event_kind}
            for item in items])
        response = messages("event").RecordEventsResponse.FromString(
            channel.unary_unary("/souk.v1.EventService/RecordEvents")(request.SerializeToString(), timeout=TIMEOUT_S))
        if response.stored != len(items):
            raise Unavailable(f"events were not recorded: {response}")

    def ask(self, requests: list[dict[str, Any]], with_events: bool) -> list[list[str]]:
        """Sends the requests to the nodes in turn. Every response must be full and have full coverage."""
        channels = [api.Stubs(self.context, address).channel for address in self.addresses]
        method = "RecommendPage" if "placements" in requests[0] else "Recommend"
        build, parse = (getattr(messages("recommend"), method + part) for part in ("Request", "Response"))
        calls = [channel.unary_unary(f"/souk.v1.RecommendService/{method}") for channel in channels]
        bodies = [build(**fields).SerializeToString() for fields in requests]
        futures: collections.deque[Any] = collections.deque()
        replies = []
        for number, body in enumerate(bodies):
            if with_events and number % REQUESTS_PER_BASKET == 0:
                self.record_basket(channels[0])
            futures.append(calls[number % len(calls)].future(body, timeout=TIMEOUT_S))
            if len(futures) == OPEN_REQUESTS * len(calls):
                replies.append(futures.popleft().result())
        replies += [future.result() for future in futures]
        answers = [answer for reply in map(parse.FromString, replies)
                   for answer in getattr(reply, "placements", [reply])]
        if any(len(answer.items) < COUNT or answer.coverage.fraction < 1 for answer in answers):
            raise Unavailable("a response was short or partial")
        return [[item.sku_id for item in answer.items] for answer in answers]

    def sample(self, request: Request, count: int) -> Sample:
        """The CPU time includes the events, and whatever the nodes do in the background."""
        requests = [request(*visit) for visit in self.rng.choices(self.visits, k=count)]
        pids = [process.pid for process in self.processes]
        before, started = self.context.cpu_s(pids), time.monotonic()
        self.ask(requests, with_events=True)
        return Sample((self.context.cpu_s(pids) - before) * 1e6 / count,
                      extra={"requests_per_s": round(count / (time.monotonic() - started))})
