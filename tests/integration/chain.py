# SPDX-License-Identifier: Apache-2.0
"""A small chain (bench/chain) grows, trades, takes a stock snapshot and scales. Results are checked, never times."""
import csv
import pathlib
import shutil
import sys

import chain_traffic as traffic
from chain_cluster import SCALED_NODES, SCALED_SKU_SHARDS, ChainCluster
from chain_requests import Shoppers
from generate import Chain
from lib.context import Context

SKUS, STORES = 800, 70  # over 32 stores outside the channel, as in a large chain
REPEATS, MIX_PER_S = 20, 40
Levels = dict[tuple[str, str], int]


def levels_of(path: pathlib.Path, column: str = "on_hand") -> Levels:
    with path.open(encoding="utf-8") as file:
        return {(row["sku_id"], row["location_id"]): int(row[column]) for row in csv.DictReader(file)}


def check(phase: str, shoppers: Shoppers, outcome: traffic.Outcome, before: Levels, *, overwritten: bool = False) -> Levels:
    """Each level is `before` less its sales, plus its returns. If it was `overwritten` meanwhile, only the later ones count."""
    assert not outcome.faults, f"{phase}: {dict(outcome.faults)}"
    assert shoppers.sold, f"{phase}: nothing was sold"
    cluster, file = shoppers.cluster, shoppers.chain.file(f"after-{phase}")
    cluster.ask("export", "stock", file)
    after = levels_of(file)
    assert after.keys() == before.keys(), f"{phase}: {len(after)} levels instead of {len(before)}"
    for level, units in after.items():
        sold, returned = shoppers.sold[level], shoppers.returned[level]
        least, most = (-sold, returned) if overwritten else (returned - sold,) * 2
        assert least <= units - before[level] <= most, f"{phase}: {level} has {units}, not {before[level] + least}"
    assert levels_of(file, "available") == after, f"{phase}: units are still reserved"
    print(f"ok - {phase}: {shoppers.sold.total()} units sold")
    shoppers.sold.clear()
    shoppers.returned.clear()
    return after


def run(context: Context) -> None:
    chain = Chain(context.folder / "chain", SKUS, STORES)
    cluster = ChainCluster(context, chain, loops=2)
    shoppers = Shoppers(cluster)

    def trade() -> None:
        faults = [traffic.attempt(operation) for operation in [*traffic.shares(shoppers)] * REPEATS]
        assert not any(faults), set(faults)

    def night() -> None:
        outcome = traffic.beside(cluster.import_snapshot, traffic.mix(shoppers), MIX_PER_S)
        assert not outcome.faults, f"night: {dict(outcome.faults)}"

    levels = check("growth", shoppers, traffic.grow(shoppers), levels_of(chain.file("stock")))
    cluster.start_promotions()
    cluster.train_ranker()
    check("day", shoppers, traffic.beside(trade, shoppers.checkout), levels)
    assert shoppers.seen["discounted"], "no promotion applied"
    levels = check("night", shoppers, traffic.beside(night, shoppers.checkout), levels_of(chain.file("snapshot")),
                   overwritten=True)
    levels = check("scaling", shoppers, traffic.beside(cluster.scale, shoppers.checkout), levels)
    shape = cluster.shape()
    assert (shape["nodes_with_data"], shape["sku_shards"]) == (SCALED_NODES, SCALED_SKU_SHARDS), shape
    check("next-day", shoppers, traffic.beside(trade, shoppers.checkout), levels)


def main(build: str, logs: str) -> None:
    context = Context(pathlib.Path(build).resolve(), "chain")
    try:
        run(context)
    finally:
        for log in context.folder.glob("*.log"):
            shutil.copy(log, logs)
        context.stop()


if __name__ == "__main__":
    main(*sys.argv[1:])
