# SPDX-License-Identifier: Apache-2.0
"""Whole checkouts on three nodes, beside PostgreSQL with quorum commit; see the README."""
import argparse
import functools
import os
import pathlib
from collections.abc import Callable

import carts
from lib import Case, Peer, Sample, Unavailable
from lib.context import Context
from postgres_shop import PostgresShop
from souk_shop import PROCESSES, SHOPPERS, SoukShop

TITLE = "hold, commit and fulfil real carts on three nodes, and a flash sale, beside PostgreSQL"
DATA = "online_retail/online_retail.csv.xz"
SKU_SHARDS = (1, 4, 12)
# Carts wait for each other's row locks, so PostgreSQL is faster with fewer connections than shoppers.
CONNECTIONS = (8, 32)
SMALL_LINES_MAX = 5
FLASH_CARTS, TRIAL_CARTS = 3000, 150
GROUPS = ("invoices", "small", "alone", "flash")
# Against PostgreSQL with a ledger, by group and SKU shards.
TARGETS = {("small", 1): "ratio >= 2 and cpu_ratio <= 0.4",
           ("invoices", 1): "ratio >= 3",
           ("small", 12): "cpu_ratio <= 0.769",
           ("invoices", 12): "cpu_ratio <= 0.769",
           ("alone", 1): "cpu_ratio <= 1.5 and commands <= 15 and syncs <= 12 and frames <= 17"}
SHOPS: list[PostgresShop] = []


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--only", choices=GROUPS, action="append", help="this workload alone")
    parser.add_argument("--sku-shards", type=int, action="append", help=f"instead of {SKU_SHARDS}")


def compare(group: str, title: str, ours: dict[int, Callable[[float], Sample]],
            theirs: Callable[[int, bool, float], Sample]) -> list[Case]:
    """A case for each number of shards. PostgreSQL runs beside the first, and the others use its figures."""
    cases: list[Case] = []
    for shards, run in ours.items():
        peers = []
        for ledger in (True, False):
            for connections in (1,) if group == "alone" else CONNECTIONS:
                name = f"PostgreSQL 15, {'ledger' if ledger else 'no ledger'}, pool of {connections}"
                target = TARGETS.get((group, shards), "") if ledger else ""
                peers.append(Peer(name, bar=target, of=cases[0].name, of_peer=name) if cases else
                             Peer(name, functools.partial(theirs, connections, ledger), target))
        cases.append(Case(f"{title}, {shards} SKU shard{'s' if shards > 1 else ''}",
                          "cart/s" if group == "flash" else "checkout/s", run, peers))
    return cases


def start(context: Context) -> list[Case]:
    path = pathlib.Path(os.environ.get("SOUK_DATA") or context.source / ".." / "shared" / "data") / DATA
    trial = context.seconds * context.rounds <= 1
    if not trial and not path.exists():
        raise Unavailable(f"no {path}; set SOUK_DATA")
    invoices = carts.synthetic(TRIAL_CARTS, TRIAL_CARTS) if trial else carts.online_retail(path)
    small = carts.shortened(invoices, SMALL_LINES_MAX)
    hot = carts.key_count(invoices)
    shops = {shards: SoukShop(context, hot, shards)
             for shards in context.options.sku_shards or (SKU_SHARDS[1:2] if trial else SKU_SHARDS)}
    theirs = PostgresShop(context, hot + 1)
    SHOPS.append(theirs)

    def checkout_cases(group: str, title: str, chosen: list[carts.Cart], shoppers: int) -> list[Case]:
        file = carts.write(chosen, context.folder / f"{group}.txt")
        lines = sum(len(cart.lines) for cart in chosen) / len(chosen)
        return compare(group, f"{title}, {lines:.1f} lines",
                       {shards: functools.partial(shop.checkouts, file, shoppers) for shards, shop in shops.items()},
                       functools.partial(theirs.checkouts, file))

    def flash_cases() -> list[Case]:
        chosen = carts.with_item(small[:FLASH_CARTS], hot)
        units = len(chosen) // 3
        whole = carts.write(chosen, context.folder / "flash.txt")
        shares = [carts.write(chosen[place::PROCESSES], context.folder / f"flash-{place}.txt")
                  for place in range(PROCESSES)]
        return compare("flash", f"flash sale, {units} units",
                       {shards: functools.partial(shop.flash_sale, shares, hot, units) for shards, shop in shops.items()},
                       functools.partial(theirs.flash_sale, whole, (hot, units)))

    cases = {"invoices": checkout_cases("invoices", "invoices", invoices, SHOPPERS),
             "small": checkout_cases("small", "small carts", small, SHOPPERS),
             "alone": checkout_cases("alone", "one shopper", small, 1),
             "flash": flash_cases()}
    return [case for name in context.options.only or GROUPS for case in cases[name]]


def stop(_context: Context) -> None:
    for shop in SHOPS:
        shop.stop()
