# SPDX-License-Identifier: Apache-2.0
"""Invoices imported as orders, beside checking them out; see the README."""
import os
import pathlib
import shutil
import sys
import time

from lib import Case, Peer, Sample, Unavailable
from lib.context import Context

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "checkout"))
import carts

TITLE = "souk import orders beside checking the same invoices out"
ROUNDS = 3
DATA = "online_retail/online_retail.csv.xz"
ORDERS_PER_S = 1000  # for each second asked for
TRIAL_ORDERS = 150


class Invoices:
    def __init__(self, context: Context, invoices: list[carts.Cart]) -> None:
        self.context, self.count, self.keys = context, len(invoices), carts.key_count(invoices)
        self.carts = carts.write(invoices, context.folder / "carts.txt")
        self.orders = self.write("orders", "order_number,customer_id,sku_id,location_id,quantity,unit_price,currency", [
            f"{number},{cart.buyer},sku-{key:06},load,{units},2.55,GBP"
            for number, cart in enumerate(invoices) for key, units in cart.lines])
        skus = [f"sku-{key:06}" for key in range(self.keys)]
        self.store = [self.write("locations", "location_id", ["load"]),
                      self.write("catalog", "sku_id,name,price,currency", [f"{sku},Item,2.55,GBP" for sku in skus]),
                      self.write("stock", "sku_id,on_hand", [f"{sku},10000000" for sku in skus])]

    def write(self, kind: str, header: str, rows: list[str]) -> pathlib.Path:
        path: pathlib.Path = self.context.folder / f"{kind}.csv"
        path.write_text("\n".join([header, *rows, ""]), encoding="ascii")
        return path

    def measure(self, program: str, arguments: list[object], counted: str) -> Sample:
        context, programs = self.context, self.context.build / "bin"
        node, port = context.node(context.folder / "node")
        address = "--address", f"127.0.0.1:{port}"
        for path in self.store:
            context.run_json([programs / "souk", *address, "-o", "json", "import", path.stem, path])
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 1))
        dated = ["--set", f"update_time={now}"] if program == "souk" else []  # after the stock, so shipments deduct
        before_s, started = context.cpu_s([node.pid]), time.monotonic()
        seen, client_s = context.run_json([programs / program, *address, *arguments, *dated], timeout_s=600)
        took_s, node_s = time.monotonic() - started, context.cpu_s([node.pid]) - before_s
        node.terminate()
        node.wait(60)
        shutil.rmtree(context.folder / "node")
        if seen[counted] != self.count:
            raise Unavailable(f"{program} made {seen[counted]} of {self.count} orders")
        return Sample(self.count / took_s, (client_s + node_s) * 1e6 / self.count,
                      extra={"node_cpu_us": round(node_s * 1e6 / self.count)})

    def importing(self, name: str, options: list[str], checkout: Case) -> Case:
        arguments: list[object] = ["-o", "json", "import", "orders", self.orders, "--source", "shop", *options]
        return Case(name, "order/s", lambda _: self.measure("souk", arguments, "created"),
                    [Peer(checkout.name, of=checkout.name, bar="ratio >= 1")])

    def checkout(self, name: str, *options: str) -> Case:
        arguments: list[object] = ["--mix", "checkout", "--once", "--carts", self.carts, "--keys", self.keys,
                                   "--channels", 1, *options]
        return Case(name, "order/s", lambda _: self.measure("souk-load", arguments, "ops"))


def start(context: Context) -> list[Case]:
    path = pathlib.Path(os.environ.get("SOUK_DATA") or context.source / ".." / "shared" / "data") / DATA
    trial = context.seconds * context.rounds <= 1
    if not trial and not path.exists():
        raise Unavailable(f"no {path}; set SOUK_DATA")
    invoices = Invoices(context, carts.synthetic(TRIAL_ORDERS, TRIAL_ORDERS) if trial
                        else carts.online_retail(path)[:int(ORDERS_PER_S * context.seconds)])
    fulfilled = invoices.checkout("hold, commit, fulfil")
    committed = invoices.checkout("hold, commit", "--no-fulfil")
    return [fulfilled, invoices.importing("import, shipped", ["--shipped", "all"], fulfilled),
            committed, invoices.importing("import, open, unordered", ["--shipped", "none", "--unordered"], committed),
            invoices.importing("import, open, oldest first", ["--shipped", "none"], committed)]
