# SPDX-License-Identifier: Apache-2.0
"""Server CPU per operation, over all nodes, with one request at a time."""
import random
import time
from typing import Any

from chain_requests import Operation, Shoppers
from chain_traffic import SEEDS, attempt
from generate import sku_id, write
from lib import Sample, Unavailable

WARMUP_REQUESTS, REQUESTS_MIN = 6, 14
TIME_SHARE = 0.2  # of --seconds
PRICE_CHANGES = 4000


def cpu_us(processes: list[Any]) -> float:
    """Reads the clocks of clock_getcpuclockid(3), which are exact and include threads that have ended."""
    return sum(time.clock_gettime(~process.pid << 3 | 2) for process in processes) * 1e6


def cost(processes: list[Any], operation: Operation, seconds: float) -> Sample:
    def send() -> None:
        if fault := attempt(operation):
            raise Unavailable(fault)

    for _ in range(WARMUP_REQUESTS):
        send()
    before, end, count = cpu_us(processes), time.monotonic() + seconds * TIME_SHARE, 0
    while count < REQUESTS_MIN or time.monotonic() < end:
        send()
        count += 1
    return Sample((cpu_us(processes) - before) / count, extra={"requests": count})


def request_cost(shoppers: Shoppers, name: str, seconds: float) -> Sample:
    partial = shoppers.seen["partial"]
    sample = cost(shoppers.cluster.processes, getattr(shoppers, name), seconds)
    if shoppers.seen["partial"] > partial:
        raise Unavailable("a response was degraded or incomplete")
    return sample


def price_change(shoppers: Shoppers, _seconds: float) -> Sample:
    """Streams new base prices, and waits for the followers."""
    cluster, chain, seed = shoppers.cluster, shoppers.chain, next(SEEDS)
    rng = random.Random(seed)
    prices = [(sku_id(sku), rng.randrange(500, 9000)) for sku in rng.sample(range(chain.skus), min(chain.skus, PRICE_CHANGES))]
    write(chain.file("prices"), "sku_id,price,currency", ((sku, f"{cents / 100:.2f}", "EUR") for sku, cents in prices))
    before = cpu_us(cluster.processes)
    applied = cluster.ask("sku", "stream", chain.file("prices"), "--source", f"prices-{seed}")["applied"]
    cluster.wait_until("the followers have the prices", cluster.is_whole)
    spent = cpu_us(cluster.processes) - before
    sku, cents = prices[-1]
    quoted = shoppers.call(rng, "Price", "QuotePrices", lines=[{"sku_id": sku}]).prices[0].list_price
    if applied != len(prices) or quoted.units * 100 + quoted.nanos // 10**7 != cents:
        raise Unavailable(f"{applied} of {len(prices)} prices changed, and {sku} is quoted at {quoted}")
    return Sample(spent / applied)
