# SPDX-License-Identifier: Apache-2.0
"""A chain of stores on three nodes, from its first import to six nodes; see the README."""
import argparse
import contextlib
import time
from collections.abc import Callable, Iterator
from functools import partial

import chain_traffic as traffic
from chain_carts import PostgresChain, write_carts
from chain_cluster import ChainCluster
from chain_costs import price_change, request_cost
from chain_feeds import EventFeed, StockFeed
from chain_meilisearch import Meilisearch
from chain_requests import EMPTY, Shoppers
from generate import FULL_SKUS, FULL_STORES, Chain
from lib import Case, Peer, Sample, Unavailable, threads
from lib.context import Context

TITLE = "a chain of stores: growth under checkout, CPU beside a small shop's, a day, a night and feeds"
ROUNDS = 3
SMALL_SKUS = 4000
SMOKE_SKUS, SMOKE_STORES = 800, 8
# By the method of Shoppers: the row, and the most CPU as a multiple of the small shop's.
REQUESTS = {"checkout": ("checkout", 1.5), "nearest": ("nearest store", 1.5), "search": ("search with facets", 4),
            "category": ("category page", 5), "for_you": ("for-you in one store", 3), "outlet": ("for-you in the outlet", 3)}
PARTS = (*REQUESTS, "meilisearch", "price", "ranker", "day", "night", "carts", "events", "stock", "scale")
UNINTERRUPTED = "failed <= 0 and ours <= 2"
BUDGET_MS = 100
DAY_LENGTH = 3  # times --seconds
CART_SHOPPERS, POSTGRES_POOLS = 64, (8, 32)
CLEANUP = contextlib.ExitStack()


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--skus", type=int, help=f"{FULL_SKUS}, or {SMOKE_SKUS} in a run of one second")
    parser.add_argument("--stores", type=int, help=f"{FULL_STORES}, or {SMOKE_STORES} in a run of one second")
    parser.add_argument("--loops", type=int, default=0, help="shard loops per node; 0 is the node's default")
    parser.add_argument("--budget-ms", type=int, default=BUDGET_MS, help="of the day and the night; 0 is the server's default")
    parser.add_argument("--only", choices=("grow", *PARTS), nargs="+", action="extend", help="grow, then run these parts")
    parser.add_argument("--skip", choices=PARTS, nargs="+", action="extend", default=[], help="leave out these parts")


class Run:
    """Each phase prepares the cluster and returns its cases."""

    def __init__(self, context: Context) -> None:
        self.context, options, smoke = context, context.options, context.seconds * context.rounds <= 1
        self.parts = set(options.only or PARTS) - set(options.skip)
        self.shoppers = self.open_shop("chain", options.skus or (SMOKE_SKUS if smoke else FULL_SKUS),
                                       options.stores or (SMOKE_STORES if smoke else FULL_STORES))
        self.cluster, self.chain = self.shoppers.cluster, self.shoppers.chain

    def open_shop(self, name: str, skus: int, stores: int) -> Shoppers:
        try:
            chain = Chain(self.context.folder / name, skus, stores)
        except ValueError as error:
            raise Unavailable(str(error)) from error
        return Shoppers(ChainCluster(self.context, chain, self.context.options.loops))

    def settle(self) -> None:
        threads.await_quiet(self.context, self.cluster.processes)

    def slowest(self, run: Callable[[], traffic.Outcome], _seconds: float) -> Sample:
        outcome = run()
        self.context.say(f"{outcome.faults.total()} of {len(outcome.took_s)} checkouts failed")
        return outcome.sample(outcome.took_s[-1], **self.cluster.shape())

    def growth(self) -> list[Case]:
        def memory(_seconds: float) -> Sample:
            self.settle()
            return Sample(self.cluster.memory_gib("VmRSS"), extra={"peak_gib": self.cluster.memory_gib("VmHWM")})

        return [Case("slowest checkout, growing", "s", partial(self.slowest, partial(traffic.grow, self.shoppers)),
                     bar=UNINTERRUPTED, once=True),
                Case("memory per node", "GiB", memory, bar="ours <= 1.6", once=True)]

    def search_peers(self) -> dict[str, list[Peer]]:
        names = self.parts & {"search", "category"}
        if not names or "meilisearch" not in self.parts:
            return {}
        try:
            peer = Meilisearch(self.context, self.shoppers)
        except Unavailable as error:
            return {name: [Peer("Meilisearch", why=str(error))] for name in names}
        CLEANUP.callback(peer.stop)
        return {name: [Peer(peer.name, partial(peer.request_cost, name))] for name in names}

    def requests(self) -> list[Case]:
        if self.parts.isdisjoint(REQUESTS):
            return []
        small = self.open_shop("small", min(SMALL_SKUS, self.chain.skus), 1)
        CLEANUP.callback(small.cluster.stop)
        small.cluster.grow()
        others = self.search_peers()
        threads.await_quiet(self.context, small.cluster.processes)
        return [Case(title, "CPU us", partial(request_cost, self.shoppers, name),
                     [Peer("small shop", partial(request_cost, small, name), f"ratio <= {most}"), *others.get(name, [])],
                     optional=True)
                for name, (title, most) in REQUESTS.items() if name in self.parts]

    def prices(self) -> list[Case]:
        if "price" not in self.parts:
            return []
        self.settle()
        return [Case("price change", "CPU us", partial(price_change, self.shoppers), bar="ours <= 135", optional=True)]

    def day_and_night(self) -> list[Case]:
        works = {"day": ("mixed day", partial(time.sleep, self.context.seconds * DAY_LENGTH)),
                 "night": ("nightly snapshot", self.cluster.import_snapshot)}
        if self.parts.isdisjoint(works):
            return []
        self.cluster.start_promotions()
        if "ranker" in self.parts:
            self.cluster.train_ranker()
        mix = traffic.mix(self.shoppers)
        capacity = traffic.capacity(mix, self.context.seconds)
        self.shoppers.budget_ms = self.context.options.budget_ms

        def measure(work: Callable[[], object], _seconds: float) -> Sample:
            if not capacity:
                raise Unavailable("no request of the mix succeeded")
            self.shoppers.seen.clear()
            outcome, ranker = traffic.beside(work, mix, capacity / 2), self.cluster.ask("rec", "ranker")
            return outcome.sample((len(outcome.took_s) - outcome.faults.total()) / outcome.seconds, capacity=capacity,
                                  empty=outcome.faults[EMPTY], ranker=ranker["enabled"] and bool(ranker["tasks"]),
                                  **{name: self.shoppers.seen[name] for name in ("partial", "checkouts", "discounted")})

        CLEANUP.callback(self.cluster.ask, "rec", "ranker", "off", may_fail=True)  # the feeds would start a training
        return [Case(title, "op/s", partial(measure, work), bar="empty <= 0 and failed <= 0", optional=True, once=True)
                for name, (title, work) in works.items() if name in self.parts]

    def carts(self) -> list[Case]:
        if "carts" not in self.parts:
            return []
        file, theirs = write_carts(self.chain, self.shoppers.customers), PostgresChain(self.context, self.chain)
        CLEANUP.callback(theirs.stop)
        self.settle()
        return [Case("small carts", "checkout/s", partial(self.cluster.checkouts, file, CART_SHOPPERS),
                     [Peer(f"PostgreSQL, ledger, pool of {pool}", partial(theirs.checkouts, file, pool, True), "ratio >= 1.5")
                      for pool in POSTGRES_POOLS], optional=True)]

    def feeds(self) -> list[Case]:
        cases = []
        for name, title, kind, most in (("events", "events", EventFeed, 2000), ("stock", "stock updates", StockFeed, 4000)):
            if name in self.parts:
                feed = kind(self.shoppers)
                cases += [Case(f"{title}, undisturbed", "row/s", feed.alone, optional=True),
                          Case(f"{title} during one checkout", "rows", feed.per_checkout,
                               bar=f"ours <= {most} and failed <= 0", optional=True)]
        return cases

    def scaling(self) -> list[Case]:
        if "scale" not in self.parts:
            return []
        self.settle()
        scale = partial(traffic.beside, self.cluster.scale, self.shoppers.checkout)
        return [Case("slowest checkout, scaling", "s", partial(self.slowest, scale), bar=UNINTERRUPTED,
                     optional=True, once=True)]


def phases(context: Context) -> Iterator[list[Case]]:
    run = Run(context)
    for phase in (run.growth, run.requests, run.prices, run.day_and_night, run.carts, run.feeds, run.scaling):
        yield phase()
        CLEANUP.close()


def stop(_context: Context) -> None:
    CLEANUP.close()
