# SPDX-License-Identifier: Apache-2.0
"""Checkouts on three nodes with a manifest, which places the leaders."""
import collections
import pathlib
import sys
from typing import Any

from lib import Sample, Unavailable, threads
from lib.context import Context

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))
from souk_cluster import COUNTED, NODES, Cluster

SHOPPERS = 64
PROCESSES = NODES  # among which the shoppers are divided
CUSTOMER_SHARDS = 4  # as in the Helm chart
MANIFEST = """apiVersion: souk.dev/v1
kind: Cluster
spec:
  nodes: [{name: "1"}, {name: "2"}, {name: "3"}]
"""


class SoukShop(Cluster):
    def __init__(self, context: Context, keys: int, sku_shards: int) -> None:
        super().__init__(context, keys, "--customer-shards", CUSTOMER_SHARDS, sku_shards=sku_shards)
        self.warmup_s = 0  # so that the nodes' counters cover only the checkouts that are counted

    def place_leaders(self) -> None:
        manifest = self.folder / "cluster.yaml"
        manifest.write_text(MANIFEST, encoding="ascii")
        self.ask("apply", "-f", manifest, "--wait")

    def load(self, shoppers: int, seconds: float, *options: object) -> list[dict[str, Any]]:
        seen: list[dict[str, Any]] = self.on_all(
            "souk-load", seconds, "--mix", "checkout", "--channels", 1, "--clients",
            lambda place: len(range(place, shoppers, PROCESSES)), *options, everywhere=True, most=shoppers)
        return seen

    def checkouts(self, file: pathlib.Path, shoppers: int, seconds: float) -> Sample:
        """The CPU includes the flushes that follow the run."""
        counted, spent = self.counted(), threads.cpu_us(self.processes)
        seen = self.load(shoppers, seconds, "--carts", file)
        counted = self.counted() - counted
        threads.await_quiet(self.context, self.processes)
        spent = threads.cpu_us(self.processes) - spent
        if reasons := [one["reasons"] for one in seen if one["reasons"]]:
            raise Unavailable(f"checkouts failed: {reasons}")
        timed = max(sum(one["ops"] for one in seen), 1)
        count = timed + shoppers  # each finishes one more after the time is up
        client_us = sum(one["client_cpu_s"] for one in seen) * 1e6 / timed
        extra = {key: round(counted[name] / count, 2) for key, name in COUNTED.items()}
        extra.update(threads.per_operation(spent, count), cpu_us_clients=round(client_us, 2))
        return Sample(sum(one["ops_per_s"] for one in seen), spent.total() / count + client_us, extra=extra)

    def flash_sale(self, files: list[pathlib.Path], key: int, units: int, _seconds: float) -> Sample:
        """Fails unless exactly `units` carts are sold, and all others are refused for lack of stock."""
        sku = f"sku-{key:06}"
        self.ask("sku", "put", sku, "--name", sku)  # not by the setup, which leaves holds on random SKUs
        self.ask("stock", "set", sku, "load", units)
        before = self.counted()
        seen = self.load(SHOPPERS, 1, "--once", "--carts", lambda place: files[place])
        server_retries = (self.counted() - before)["souk_hold_retries_total"]
        sold, refused = (sum(one[name] for one in seen) for name in ("ops", "failed"))
        reasons: collections.Counter[str] = sum((collections.Counter(one["reasons"]) for one in seen), collections.Counter())
        level = self.ask("stock", "get", sku, "load")
        left = [level[bucket] for bucket in ("on_hand", "held", "committed")]
        if sold != units or any(left) or set(reasons) != {"INSUFFICIENT_STOCK"}:
            raise Unavailable(f"sold {sold} of {units} units, leaving {left}; refusals: {dict(reasons)}")
        count = sold + refused
        cpu_s = sum(one["client_cpu_s"] + one["server_cpu_s"] for one in seen)
        return Sample(count / max(one["seconds"] for one in seen), cpu_s * 1e6 / count,
                      extra={"sold": sold, "refused": refused, "server_retries": server_retries,
                             "client_retries": sum(one["retries"] for one in seen)})
