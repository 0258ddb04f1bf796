# SPDX-License-Identifier: Apache-2.0
"""Whole checkouts on three nodes, beside PostgreSQL with quorum commit; see the README."""
import argparse
import collections
import os
import pathlib
import sys
from typing import Any

import carts
from lib import Case, Peer, Sample, Unavailable
from lib.context import Context
from postgres_shop import PostgresShop

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))
import souk_cluster

TITLE = "hold, commit and fulfil real carts on three nodes, and a flash sale, beside PostgreSQL"
POSTGRES = "PostgreSQL 15, ANY 1 of 2"
DATA = "online_retail/online_retail.csv.xz"
CLIENTS = 64
# PostgreSQL waits for row locks, so it may be faster with fewer connections.
FEW_CLIENTS = 8
SMALL_LINES_MAX = 5
FLASH_CARTS, TRIAL_CARTS = 3000, 150
GROUPS = ("invoices", "small", "flash")
SHOPS: list[PostgresShop] = []


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--only", choices=GROUPS, action="append", help="this case alone")


class SoukShop:
    def __init__(self, context: Context, keys: int) -> None:
        self.context = context
        self.cluster: Any = souk_cluster.Cluster(context, keys)

    def load(self, seconds: float, *options: object) -> list[dict[str, Any]]:
        seen: list[dict[str, Any]] = self.cluster.on_all(
            "souk-load", seconds, "--mix", "checkout", "--channels", 1, "--clients",
            lambda place: len(range(place, CLIENTS, souk_cluster.NODES)), *options, everywhere=True)
        return seen

    def checkouts(self, file: pathlib.Path, seconds: float) -> Sample:
        def run(seconds: float) -> Sample:
            seen = self.load(seconds, "--carts", file)
            if reasons := [one["reasons"] for one in seen if one["reasons"]]:
                raise Unavailable(f"checkouts failed: {reasons}")
            sample: Sample = souk_cluster.total(seen, "ops_per_s")
            return sample
        sample: Sample = self.cluster.by_stage(run)(seconds)
        return sample

    def flash_sale(self, files: list[pathlib.Path], key: int, units: int) -> Sample:
        """Fails unless exactly `units` carts are sold, and all others are refused for lack of stock."""
        sku = f"sku-{key:06}"
        self.cluster.ask("stock", "set", sku, "load", units)
        before = self.cluster.counted()
        seen = self.load(1, "--once", "--carts", lambda place: files[place])
        server_retries = (self.cluster.counted() - before)["souk_hold_retries_total"]
        sold, refused = (sum(one[name] for one in seen) for name in ("ops", "failed"))
        reasons: collections.Counter[str] = sum((collections.Counter(one["reasons"]) for one in seen), collections.Counter())
        level = self.cluster.ask("stock", "get", sku, "load")
        left = [level[bucket] for bucket in ("on_hand", "held", "committed")]
        if sold != units or any(left) or set(reasons) != {"INSUFFICIENT_STOCK"}:
            raise Unavailable(f"sold {sold} of {units} units, leaving {left}; refusals: {dict(reasons)}")
        count = sold + refused
        cpu_s = sum(one["client_cpu_s"] + one["server_cpu_s"] for one in seen)
        return Sample(count / max(one["seconds"] for one in seen), cpu_s * 1e6 / count,
                      extra={"sold": sold, "refused": refused, "server_retries": server_retries,
                             "client_retries": sum(one["retries"] for one in seen)})


def start(context: Context) -> list[Case]:
    path = pathlib.Path(os.environ.get("SOUK_DATA") or context.source / ".." / "shared" / "data") / DATA
    trial = context.seconds * context.rounds <= 1
    if not trial and not path.exists():
        raise Unavailable(f"no {path}; set SOUK_DATA")
    invoices = carts.synthetic(TRIAL_CARTS, TRIAL_CARTS) if trial else carts.online_retail(path)
    small = carts.shortened(invoices, SMALL_LINES_MAX)
    hot = carts.key_count(invoices)
    ours, theirs = SoukShop(context, hot + 1), PostgresShop(context, hot + 1)
    SHOPS.append(theirs)
    names = {CLIENTS: POSTGRES, FEW_CLIENTS: f"{POSTGRES}, {FEW_CLIENTS} connections"}

    def checkout_case(name: str, chosen: list[carts.Cart]) -> Case:
        file = carts.write(chosen, context.folder / f"{name}.txt")
        lines = sum(len(cart.lines) for cart in chosen) / len(chosen)

        def peer(clients: int) -> Peer:
            return Peer(names[clients], lambda seconds: theirs.checkouts(file, clients, seconds), "ratio >= 2")
        return Case(f"{name}, {lines:.1f} lines", "checkout/s", lambda seconds: ours.checkouts(file, seconds),
                    [peer(clients) for clients in names])

    def flash_case() -> Case:
        chosen = carts.with_item(small[:FLASH_CARTS], hot)
        units = len(chosen) // 3
        whole = carts.write(chosen, context.folder / "flash.txt")
        shares = [carts.write(chosen[place::souk_cluster.NODES], context.folder / f"flash-{place}.txt")
                  for place in range(souk_cluster.NODES)]

        def peer(clients: int) -> Peer:
            return Peer(names[clients], lambda _: theirs.flash_sale(whole, clients, hot, units))
        return Case(f"flash sale, {units} units", "cart/s", lambda _: ours.flash_sale(shares, hot, units),
                    [peer(clients) for clients in names])

    cases = {"invoices": checkout_case("invoices", invoices), "small": checkout_case("small carts", small),
             "flash": flash_case()}
    return [cases[name] for name in context.options.only or GROUPS]


def stop(_context: Context) -> None:
    for shop in SHOPS:
        shop.stop()
