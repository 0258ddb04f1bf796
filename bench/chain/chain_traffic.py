# SPDX-License-Identifier: Apache-2.0
"""Open-loop traffic beside other work: the steady checkout, and the mix of a day."""
import collections
import concurrent.futures
import dataclasses
import itertools
import random
import time
from collections.abc import Callable

from chain_cluster import OPENING_PRODUCTS
from chain_requests import EMPTY, Failed, Operation, Shoppers
from lib import Sample

CHECKOUTS_PER_S = 10
IN_FLIGHT_MAX = 256
CAPACITY_CLIENTS = 16
SEEDS = itertools.count()


@dataclasses.dataclass
class Outcome:
    seconds: float
    took_s: list[float]  # sorted; from when each operation was due, whether or not it failed
    faults: collections.Counter[str]

    def sample(self, value: float, **extra: object) -> Sample:
        p50, p90, p99 = (self.took_s[len(self.took_s) * percent // 100] * 1e6 for percent in (50, 90, 99))
        return Sample(value, None, p50, p90, p99,
                      {"sent": len(self.took_s), "failed": self.faults.total() - self.faults[EMPTY],
                       "faults": dict(self.faults), "seconds": round(self.seconds, 1), **extra})


def attempt(operation: Operation) -> str:
    """Returns the fault, or an empty string."""
    try:
        operation(random.Random(next(SEEDS)))
    except Failed as error:
        return str(error)
    return ""


def beside(work: Callable[[], object], operation: Operation, rate: float = CHECKOUTS_PER_S) -> Outcome:
    """Starts `rate` operations per second until `work` returns."""
    def timed(due: float) -> tuple[str, float]:
        return attempt(operation), time.monotonic() - due

    with concurrent.futures.ThreadPoolExecutor(IN_FLIGHT_MAX) as pool:
        working, began = pool.submit(work), time.monotonic()
        started = [pool.submit(timed, began)]
        while not working.done():
            due = began + len(started) / rate
            time.sleep(max(0, due - time.monotonic()))
            started.append(pool.submit(timed, due))
        seconds = time.monotonic() - began
    working.result()
    results = [each.result() for each in started]
    return Outcome(seconds, sorted(took for _, took in results),
                   collections.Counter(fault for fault, _ in results if fault))


def grow(shoppers: Shoppers) -> Outcome:
    everything, shoppers.on_sale = shoppers.on_sale, range(OPENING_PRODUCTS)
    outcome = beside(shoppers.cluster.grow, shoppers.checkout)
    shoppers.on_sale = everything
    return outcome


def shares(shoppers: Shoppers) -> dict[Operation, int]:
    """The operations of a day, in percent."""
    return {shoppers.search: 20, shoppers.category: 10, shoppers.for_you: 20, shoppers.nearest: 15,
            shoppers.session: 5, shoppers.view: 13, shoppers.till: 10, shoppers.checkout: 5,
            shoppers.collection: 1, shoppers.store_return: 1}


def mix(shoppers: Shoppers) -> Operation:
    operations = list(collections.Counter(shares(shoppers)).elements())
    return lambda rng: rng.choice(operations)(rng)


def capacity(operation: Operation, seconds: float) -> float:
    """Successful operations per second in a closed loop."""
    began = time.monotonic()

    def repeat(_client: int) -> int:
        done = 0
        while time.monotonic() < began + seconds:
            done += not attempt(operation)
        return done

    with concurrent.futures.ThreadPoolExecutor(CAPACITY_CLIENTS) as pool:
        return sum(pool.map(repeat, range(CAPACITY_CLIENTS))) / (time.monotonic() - began)
