# SPDX-License-Identifier: Apache-2.0
"""The steps before and after the load: steps.py STEP ADDRESS..."""
import sys
import time

import shop
from scenarios import COMMITTED
from transport import RETRY_FOR_S, Node

# Background tasks keep their last response. A node that stops asserts that exactly nothing is left.
IDLE_WORKING_BYTES_MAX = 1 << 20


def until_empty(problems):
    end = time.monotonic() + RETRY_FOR_S
    while found := problems():
        assert time.monotonic() < end, " ".join(str(found).split())
        time.sleep(0.5)


def await_expiry(node):
    """Carts expire, so the states to compare must have none."""
    until_empty(lambda: [level for level in node.pages("ListStockLevels", "levels") if level.held])


def end_orders(node):
    for order in node.pages("SearchOrders", "orders", states=[COMMITTED]):
        node.must("CancelHold", hold_id=order.hold_id)
    until_empty(lambda: node.pages("SearchOrders", "orders", states=[COMMITTED]))
    until_empty(lambda: [level for level in node.pages("ListStockLevels", "levels") if level.held or level.committed])
    until_empty(lambda: node.pages("ListOrphans", "orphans"))


def compare_replicas(node):
    def unverified(shard):
        replicas = node.must("VerifyShard", shard_id=shard.shard_id).replicas
        digests = [replica.digest for replica in replicas if not replica.reason]
        assert len(set(digests)) <= 1, f"the replicas of shard {shard.shard_id} differ: {digests}"
        return replicas if len(digests) < 3 else []

    for shard in node.must("GetCluster").shards:
        until_empty(lambda shard=shard: unverified(shard))


def await_idle_memory(node):
    def excess():
        metrics = {each.name: each.value for each in node.must("GetNodeActivity").metrics}
        used = metrics["souk_memory_working_bytes"]
        return not 0 <= used <= IDLE_WORKING_BYTES_MAX and f"an idle node has {used} bytes of working memory"

    until_empty(excess)


STEPS = {step.__name__: step for step in (shop.create, await_expiry, end_orders, compare_replicas, await_idle_memory)}

if __name__ == "__main__":
    for address in sys.argv[2:]:
        STEPS[sys.argv[1]](Node(address))
