# SPDX-License-Identifier: Apache-2.0
"""The drill of archive_drill.sh, with the archiver's default settings."""
import datetime
import pathlib
import shutil
import sys
import time

import chain_traffic as traffic
from chain_cluster import ChainCluster
from chain_requests import Shoppers
from generate import Chain
from lib.context import Context

SKUS, STORES = 800, 70
LOCATION = "rclone:s3:shop/chain"
TRADE_S, MIX_PER_S, LOSS_MAX_S = 43, 40, 30


def trade_until_the_disaster(context, cluster):
    """Returns the orders with the times of their acknowledgement, and the time of the disaster."""
    shoppers, orders, ended = Shoppers(cluster), [], []
    mix = traffic.mix(shoppers)
    cluster.ask("backup", "archive", LOCATION, "--once")
    archiver = context.spawn([cluster.bin / "souk", "--address", ",".join(cluster.addresses), "backup", "archive", LOCATION])

    def operate(rng):
        if rng.random() < 0.2:
            sku, store, *_ = next(shoppers.sales)
            orders.append((shoppers.web_order(rng, sku, store), time.time()))
        else:
            mix(rng)

    def disaster():
        time.sleep(TRADE_S)
        assert archiver.poll() is None
        ended.append(time.time())
        archiver.kill()
        cluster.stop()

    traffic.beside(disaster, operate, MIX_PER_S)
    return orders, ended[0]


def run(context):
    cluster = ChainCluster(context, Chain(context.folder / "chain", SKUS, STORES), loops=2)
    cluster.grow()
    cluster.start_promotions()
    shape = cluster.shape()
    orders, ended = trade_until_the_disaster(context, cluster)
    for number in "123":
        shutil.rmtree(cluster.folder / number)
    fetched = cluster.ask("backup", "fetch", LOCATION, context.folder / "fetched")
    restored = datetime.datetime.fromisoformat(fetched["restore_time"]).timestamp()
    _, port = context.node(context.folder / "restored", ("--restore", context.folder / "fetched"), start_s=120)
    cluster.addresses = [f"127.0.0.1:{port}"]
    safe = [number for number, acknowledged in orders if acknowledged < restored]
    assert len(safe) > 20 and ended - restored <= LOSS_MAX_S, (len(safe), ended - restored)
    for number in safe:
        assert cluster.ask("hold", "lookup", "web", number)["state"] == "fulfilled", number
    assert cluster.shape()["levels"] == shape["levels"]
    context.run_json([cluster.bin / "souk", "--address", cluster.addresses[0], "stock", "audit", "-o", "json"])
    print(f"ok - all {len(safe)} orders from before the last cut are back; {ended - restored:.1f} s are lost")


def main(build):
    context = Context(pathlib.Path(build).resolve(), "drill")
    try:
        run(context)
    finally:
        context.stop()


main(sys.argv[1])
