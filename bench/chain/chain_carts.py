# SPDX-License-Identifier: Apache-2.0
"""The small carts of bench/checkout, with the chain's demand, and its levels in PostgreSQL."""
import pathlib
import sys

from generate import Chain
from lib.context import TOP, Context

sys.path.append(str(TOP / "bench" / "checkout"))
import carts
from postgres_shop import PostgresShop

CARTS, LINES_MAX = 20_000, 5


def write_carts(chain: Chain, customers: list[str]) -> pathlib.Path:
    rng = chain.seeded("carts")

    def cart() -> carts.Cart:
        skus = {chain.wanted(rng, range(chain.product_count)) for _ in range(rng.randint(1, LINES_MAX))}
        return carts.Cart(rng.choice(customers), [(sku, 1) for sku in skus])

    return carts.write([cart() for _ in range(CARTS)], chain.directory / "carts.txt")


class PostgresChain(PostgresShop):
    """A level's key packs its location and SKU into one integer. The first location's keys are those of the carts."""

    def __init__(self, context: Context, chain: Chain) -> None:
        super().__init__(context, 0)
        self.chain = chain

    def reset(self, ledger: bool) -> None:
        """Loads the levels once. Like Souk, it keeps the orders of earlier rounds."""
        if self.runs == 0:
            super().reset(ledger)
            first = {each.id: number * self.chain.skus for number, each in enumerate(self.chain.locations)}
            rows = "".join(f"{first[location] + int(sku.removeprefix('sku-'))}\t{units}\n"
                           for sku, location, units in self.chain.levels())
            self.server.sql(f"COPY levels (sku, on_hand) FROM STDIN;\n{rows}\\.\nVACUUM ANALYZE levels; CHECKPOINT;")
