# SPDX-License-Identifier: Apache-2.0
"""Server CPU per recommendation at default settings while events arrive, beside release 0.3."""
import argparse
import concurrent.futures
import functools
import os
import pathlib
from typing import Any

import item_knn
import shops
from lib import Case, Peer, Sample, Unavailable
from lib.context import Context
from store import COUNT, Request, Store

TITLE = "CPU of each placement at default settings, beside release 0.3 and item-kNN in Redis"
ROUNDS = 3
RELEASE = "release 0.3"
RELEASE_VARIABLE = "SOUK_RELEASED_0_3_BIN"  # the directory of its optimized programs
REQUESTS_PER_SECOND = 200  # of --seconds; both sides get the same requests and events
COLD_REQUESTS = 1000


def personal(customer: str, _items: list[str], **more: Any) -> dict[str, Any]:
    return {"placement": "for-you", "customer_id": customer, "count": COUNT, **more}


def page(customer: str, items: list[str]) -> dict[str, Any]:
    return {"customer_id": customer,
            "placements": [{"placement": name, "seeds": items[:1], "count": COUNT}
                           for name in ("also-bought", "bought-together", "similar")] +
                          [{"placement": "for-you", "count": COUNT}]}


REQUESTS: dict[str, Request] = {
    "for-you": personal,
    "discovery": functools.partial(personal, exclude_purchased=True),
    "strong for-you": functools.partial(personal, read={"strong": True}),
    "also-bought": lambda customer, items: personal(customer, items, placement="also-bought", seeds=items[:1]),
    "bought-together": lambda customer, items: personal(customer, items, placement="bought-together", cart=items),
    "page": page,
    "trending": functools.partial(personal, placement="trending"),
    "session": lambda _customer, items: {"session_items": items, "count": COUNT},
}

# The shop, its nodes, and for each kind of request the target for its CPU time over that of the release.
PARTS: dict[str, tuple[Any, int, dict[str, float | None]]] = {
    "retail": (shops.online_retail, 1, {"for-you": 0.3, "discovery": 0.3, "also-bought": 0.4, "bought-together": 0.2,
                                        "page": 0.3, "strong for-you": None, "trending": None}),
    "beauty": (shops.beauty, 1, {"for-you": 0.35}),
    "session": (shops.yoochoose, 1, {"session": 1}),
    "six-nodes": (shops.online_retail, 6, {"for-you": None, "also-bought": None}),
}


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--only", choices=PARTS, action="append", help="run this part alone; may be repeated")


def measure(store: Store, kind: str, seconds: float) -> Sample:
    return store.sample(REQUESTS[kind], int(seconds * REQUESTS_PER_SECOND))


def known(value: float) -> Any:
    return lambda _seconds: Sample(value)


def discovery_quality(store: Store, **more: Any) -> float:
    requests = [personal(customer, [], exclude_purchased=True, **more) for customer in store.shop.unseen]
    return item_knn.ndcg(store.shop, store.ask(requests, with_events=False))


def cold_cost(store: Store) -> float:
    store.restart()
    return float(store.sample(personal, COLD_REQUESTS).value)


def quality_cases(context: Context, ours: Store, theirs: Store, discovery: Case) -> list[Case]:
    """Runs before any event arrives. It also adds the peer in Redis to the case `discovery`."""
    before = known(discovery_quality(theirs))
    peers = [Peer(RELEASE, before, bar="ratio >= 1.2")]
    try:
        knn = item_knn.ItemKnn(context, ours.shop)
        peers.append(Peer(item_knn.NAME, known(knn.quality)))
        discovery.peers.append(Peer(item_knn.NAME, lambda seconds: knn.sample(int(seconds * REQUESTS_PER_SECOND))))
    except Unavailable as error:
        peers.append(Peer(item_knn.NAME, why=str(error)))
    return [Case("discovery NDCG@10", "", known(discovery_quality(ours)), peers),
            Case("strong discovery NDCG@10", "", known(discovery_quality(ours, read={"strong": True})),
                 [Peer(RELEASE, before)])]


def part_cases(context: Context, part: str) -> list[Case]:
    load, nodes, targets = PARTS[part]
    shop = load(context)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        ours, theirs = pool.map(lambda programs: Store(context, programs, shop, nodes, trains=True),
                                (context.build / "bin", pathlib.Path(os.environ[RELEASE_VARIABLE])))
    label = shop.name + (f", {nodes} nodes" if nodes > 1 else "")
    cases = {kind: Case(f"{label}: {kind}", "us", functools.partial(measure, ours, kind),
                        [Peer(RELEASE, functools.partial(measure, theirs, kind), f"ratio <= {bar}" if bar else "")])
             for kind, bar in targets.items()}
    once = quality_cases(context, ours, theirs, cases["discovery"]) if "discovery" in cases else []
    if nodes == 1 and "for-you" in cases:
        once.append(Case(f"{label}: for-you, cold", "us", known(cold_cost(ours)),
                         [Peer(RELEASE, known(cold_cost(theirs)))]))
    for store in (ours, theirs):
        for kind in targets:
            store.sample(REQUESTS[kind], len(store.visits) * min(nodes, 4) // 2)
    return [*cases.values(), *once]


def start(context: Context) -> list[Case]:
    if context.seconds * context.rounds <= 1 or not shops.data_folder().exists() or RELEASE_VARIABLE not in os.environ:
        context.say(f"the shop is synthetic; a comparison needs a longer run, SOUK_DATA and {RELEASE_VARIABLE}")
        store = Store(context, context.build / "bin", shops.synthetic(context), 1, trains=False)
        return [Case(f"synthetic: {kind}", "us", functools.partial(measure, store, kind)) for kind in REQUESTS]
    return [case for part in context.options.only or PARTS for case in part_cases(context, part)]
