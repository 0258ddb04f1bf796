# SPDX-License-Identifier: Apache-2.0
"""Three nodes with the Helm chart's shards and memory limit, filled by imports and scaled by manifest."""
import json
import pathlib
import re
import sys
from typing import Any

from generate import KINDS, VARIANTS, Chain, sku_id
from lib import Unavailable
from lib.context import TOP, Context

sys.path.append(str(TOP / "bench" / "checkout"))
from souk_shop import SoukShop

SKU_SHARDS, MEMORY_BYTES = 1, 4 << 30  # as in the Helm chart
OPENING_PRODUCTS = 25  # on sale while the rest is imported
SCALED_NODES, SCALED_SKU_SHARDS = 6, 2
PROMOTIONS = [{"name": "kitchen-week", "percent": 15, "items": "category = Kitchen"},
              {"name": "overstock", "percent": 10, "items": "stock.available > 100 AND price > 30"},
              {"name": "club", "percent": 5, "when": "customer.purchase_days > 1"}]


class ChainCluster(SoukShop):
    def __init__(self, context: Context, chain: Chain, loops: int = 0) -> None:
        self.chain, self.loops = chain, loops
        chain.generate(context.build / "bin" / "souk")
        super().__init__(context, 0, SKU_SHARDS)
        self.keys = chain.skus
        self.ask("rec", "ranker", "off")  # or training would start by itself during a measurement
        self.open()

    def add(self, *options: object) -> None:
        super().add("--name", f"souk-{len(self.processes)}", "--memory-budget-bytes", MEMORY_BYTES,
                    "--shard-loops", self.loops, *options)

    def apply(self, kind: str, spec: dict[str, Any], *options: str) -> None:
        file = self.folder / "manifest.json"
        file.write_text(json.dumps({"apiVersion": "souk.dev/v1", "kind": kind, "spec": spec}))
        self.ask("apply", "-f", file, *options)

    def place_leaders(self, **spec: Any) -> None:
        nodes = [{"name": f"souk-{number}"} for number in range(len(self.processes))]
        self.apply("Cluster", {"nodes": nodes, **spec}, "--wait", "--timeout", "15m")

    def load(self, shoppers: int, seconds: float, *options: object) -> list[dict[str, Any]]:
        return super().load(shoppers, seconds, "--location", self.chain.locations[0].id, *options)

    def import_file(self, kind: str, name: str, *options: str) -> None:
        seen = self.ask("--deadline", "60s", "import", kind, self.chain.file(name), *options)
        if seen["applied"] + seen["duplicates"] != seen["rows"]:
            raise Unavailable(f"the import of {name} left rows out: {seen}")
        self.context.say(f"imported {name}: {seen['rows']:,} rows in {seen['seconds']:.1f} s")

    def open(self) -> None:
        """Imports the best sellers. grow() leaves them out, so that it overwrites no sale."""
        self.import_file("locations", "locations")
        self.import_file("products", "products")
        first_later = sku_id(OPENING_PRODUCTS * VARIANTS).encode()
        for kind in ("catalog", "stock"):
            with (self.chain.file(kind).open("rb") as rows, self.chain.file(f"opening-{kind}").open("wb") as opening,
                  self.chain.file(f"later-{kind}").open("wb") as later):
                header = next(rows)
                opening.write(header)
                later.write(header)
                for row in rows:
                    (opening if row < first_later else later).write(row)
            self.import_file(kind, f"opening-{kind}")

    def grow(self) -> None:
        for kind in KINDS[KINDS.index("catalog"):]:
            self.import_file(kind, f"later-{kind}" if kind in ("catalog", "stock") else kind)

    def import_snapshot(self) -> None:
        self.import_file("stock", "snapshot", "--yes")

    def start_promotions(self) -> None:
        self.apply("Merchandising", {"promotions": PROMOTIONS})

    def train_ranker(self) -> None:
        self.ask("rec", "ranker", "on")
        self.context.say(f"trained the ranker in {self.ask('rec', 'train', '--wait')['elapsed']}")

    def scale(self) -> None:
        peer = self.ask("status")["nodes"][0]["peer_address"]
        for _ in range(len(self.processes), SCALED_NODES):
            self.add("--join", peer)
        self.place_leaders(shards={"sku": SCALED_SKU_SHARDS})

    def shape(self) -> dict[str, int]:
        status = self.ask("status")
        shards = [shard for shard in status["shards"] if shard["table"] in ("sku", "customer")]
        return {"skus": status["skus"], "levels": status["levels"],
                "sku_shards": sum(shard["table"] == "sku" for shard in shards),
                "nodes_with_data": len({replica["node_id"] for shard in shards for replica in shard["replicas"]})}

    def memory_gib(self, field: str) -> float:
        """The largest value of a field of /proc/PID/status among the nodes."""
        texts = (pathlib.Path(f"/proc/{process.pid}/status").read_text() for process in self.processes)
        return max(int(re.findall(rf"{field}:\s*(\d+)", text)[0]) for text in texts) / 2**20

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
