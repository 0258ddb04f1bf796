# SPDX-License-Identifier: Apache-2.0
"""Server CPU per recommendation, as JSON over HTTP and over gRPC.

Both sides send the same requests for 20 items to one node, from callers that each have a
connection and wait for their responses. Only the node's CPU time counts. The catalogue is small,
so a recommendation is cheap and the transport's share is large.
"""
import http.client
import json
import random
from collections.abc import Callable
from typing import Any

from lib import Case, Peer, Sample
from lib.api import Caller, Node, post
from lib.context import Context

TITLE = "server CPU per recommendation: JSON over HTTP beside gRPC"
SKUS, CUSTOMERS, EVENTS, BATCH = 500, 1000, 20000, 500
CALLERS = 8
PATH = "/souk.v1.RecommendService/Recommend"


def fill(node: Node) -> None:
    chance = random.Random(1)
    node.write("LocationService/UpsertLocation", location={"locationId": "a"})
    for sku in range(SKUS):
        node.write("CatalogService/UpsertSku", sku={"skuId": f"S{sku}", "name": f"Product number {sku}",
                                                    "price": {"currency": "EUR", "units": 5 + sku}})
        node.write("StockService/SetStock", skuId=f"S{sku}", locationId="a", onHand=100)
    for first in range(0, EVENTS, BATCH):
        events = [{"eventId": str(first + each), "customerId": f"c{chance.randrange(CUSTOMERS)}",
                   "kind": chance.choice(["EVENT_KIND_VIEW", "EVENT_KIND_PURCHASE"]),
                   "skuId": f"S{int(SKUS * chance.random() ** 2)}"} for each in range(BATCH)]
        node.call("EventService/RecordEvents", events=events)


def start(context: Context) -> list[Case]:
    node = Node(context)
    from souk.v1.recommend_pb2 import RecommendRequest

    fill(node)

    def over_http(requests: list[dict[str, Any]]) -> Caller:
        connection = http.client.HTTPConnection("127.0.0.1", node.http_port)
        bodies = [json.dumps(each).encode() for each in requests]
        return lambda index: post(connection, PATH, bodies[index % len(bodies)])

    def over_grpc(requests: list[dict[str, Any]]) -> Caller:
        return node.caller(PATH, [RecommendRequest(**each).SerializeToString() for each in requests])

    def side(connect: Callable[[list[dict[str, Any]]], Caller], placement: str) -> Callable[[float], Sample]:
        requests = [{"placement": placement, "customer_id": f"c{each}", "seeds": [f"S{each % SKUS}"]}
                    for each in range(CUSTOMERS)]
        return lambda seconds: node.measure([connect(requests[each::CALLERS]) for each in range(CALLERS)], seconds)

    return [Case(f"{placement} over HTTP", "rec/CPU s", side(over_http, placement),
                 [Peer("souk over gRPC", side(over_grpc, placement), bar="cpu_ratio <= 2")])
            for placement in ("for-you", "also-bought")]
