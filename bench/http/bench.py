# SPDX-License-Identifier: Apache-2.0
"""Server CPU per recommendation, as JSON over HTTP and over gRPC.

Both sides send the same requests for 20 items to one node, from callers that each have a
connection and wait for their responses. Only the node's CPU time counts. The catalogue is small,
so a recommendation is cheap and the transport's share is large.
"""
import concurrent.futures
import http.client
import itertools
import json
import random
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

from lib import Case, Peer, Sample, Unavailable
from lib.context import Context

TITLE = "server CPU per recommendation: JSON over HTTP beside gRPC"
SKUS, CUSTOMERS, EVENTS, BATCH = 500, 1000, 20000, 500
CALLERS = 8
PATH = "/souk.v1.RecommendService/Recommend"
Caller = Callable[[int], object]


def post(connection: http.client.HTTPConnection, path: str, body: bytes) -> bytes:
    connection.request("POST", path, body, {"Content-Type": "application/json"})
    response = connection.getresponse()
    text = response.read()
    if response.status != http.HTTPStatus.OK:
        raise Unavailable(f"{path}: {text[:300]!r}")
    return text


def fill(port: int) -> None:
    connection = http.client.HTTPConnection("127.0.0.1", port)
    numbers, chance = itertools.count(), random.Random(1)
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())

    def write(method: str, **fields: Any) -> None:
        request = {"requestId": str(next(numbers)), "requestTime": now, **fields}
        post(connection, f"/souk.v1.{method}", json.dumps(request).encode())

    write("LocationService/UpsertLocation", location={"locationId": "a"})
    for sku in range(SKUS):
        write("CatalogService/UpsertSku", sku={"skuId": f"S{sku}", "name": f"Product number {sku}",
                                               "price": {"currency": "EUR", "units": 5 + sku}})
        write("StockService/SetStock", skuId=f"S{sku}", locationId="a", onHand=100)
    for first in range(0, EVENTS, BATCH):
        events = [{"eventId": str(first + each), "customerId": f"c{chance.randrange(CUSTOMERS)}",
                   "kind": chance.choice(["EVENT_KIND_VIEW", "EVENT_KIND_PURCHASE"]),
                   "skuId": f"S{int(SKUS * chance.random() ** 2)}"} for each in range(BATCH)]
        post(connection, "/souk.v1.EventService/RecordEvents", json.dumps({"events": events}).encode())


def start(context: Context) -> list[Case]:
    try:
        import grpc
    except ImportError as error:
        raise Unavailable("python3-grpcio is not installed") from error
    protos = context.source / "proto"
    subprocess.run(["protoc", "-I", protos, "-I", "/usr/include", f"--python_out={context.folder}",
                    *protos.glob("souk/v1/*.proto")], check=True)
    sys.path.insert(0, str(context.folder))
    from souk.v1.recommend_pb2 import RecommendRequest

    process, port = context.node(context.folder / "node", ["--http-port", "0"])
    http_port = json.loads((context.folder / "node/ports.json").read_text())["http"]
    fill(http_port)

    def over_http(requests: list[dict[str, Any]]) -> Caller:
        connection = http.client.HTTPConnection("127.0.0.1", http_port)
        bodies = [json.dumps(each).encode() for each in requests]
        return lambda index: post(connection, PATH, bodies[index % len(bodies)])

    def over_grpc(requests: list[dict[str, Any]]) -> Caller:
        call = grpc.insecure_channel(f"127.0.0.1:{port}", [("grpc.use_local_subchannel_pool", 1)]).unary_unary(PATH)
        bodies = [RecommendRequest(**each).SerializeToString() for each in requests]
        return lambda index: call(bodies[index % len(bodies)], timeout=30)

    def side(connect: Callable[[list[dict[str, Any]]], Caller], placement: str) -> Callable[[float], Sample]:
        requests = [{"placement": placement, "customer_id": f"c{each}", "seeds": [f"S{each % SKUS}"]}
                    for each in range(CUSTOMERS)]

        def run(seconds: float) -> Sample:
            callers = [connect(requests[each::CALLERS]) for each in range(CALLERS)]
            before, end = context.cpu_s([process.pid]), time.monotonic() + seconds

            def repeat(call: Caller) -> int:
                count = 0
                while time.monotonic() < end:
                    call(count)
                    count += 1
                return count

            with concurrent.futures.ThreadPoolExecutor(CALLERS) as pool:
                count = sum(pool.map(repeat, callers))
            cpu_s = max(context.cpu_s([process.pid]) - before, 0.01)
            return Sample(count / cpu_s, cpu_s * 1e6 / count)

        return run

    return [Case(f"{placement} over HTTP", "rec/CPU s", side(over_http, placement),
                 [Peer("souk over gRPC", side(over_grpc, placement), bar="cpu_ratio <= 2")])
            for placement in ("for-you", "also-bought")]
