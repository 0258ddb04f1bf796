# SPDX-License-Identifier: Apache-2.0
"""One node that a benchmark fills and calls from Python. Only the node's CPU time counts."""
import concurrent.futures
import http.client
import importlib
import json
import subprocess
import sys
import time
import uuid
from collections.abc import Callable
from typing import Any

from lib import Sample, Unavailable
from lib.context import Context

Caller = Callable[[int], object]


def post(connection: http.client.HTTPConnection, path: str, body: bytes) -> bytes:
    connection.request("POST", path, body, {"Content-Type": "application/json"})
    response = connection.getresponse()
    text = response.read()
    if response.status != http.HTTPStatus.OK:
        raise Unavailable(f"{path}: {text[:300]!r}")
    return text


def import_grpc(context: Context) -> Any:
    """Returns the module grpc, and makes the package souk.v1 importable."""
    try:
        import grpc
    except ImportError as error:
        raise Unavailable("python3-grpcio is not installed") from error
    if str(context.folder) not in sys.path:
        protos = context.source / "proto"
        subprocess.run(["protoc", "-I", protos, "-I", "/usr/include", f"--python_out={context.folder}",
                        *protos.glob("souk/v1/*.proto")], check=True)
        sys.path.insert(0, str(context.folder))
    return grpc


class Stubs:
    """A gRPC connection of its own to a running node, without retries."""

    def __init__(self, context: Context, address: str) -> None:
        self.grpc = import_grpc(context)
        self.channel = self.grpc.insecure_channel(address, [("grpc.use_local_subchannel_pool", 1)])

    def write(self, method: str, **fields: Any) -> Any:
        """Starts a method such as HoldService.CreateHold with a new request id, and returns its future."""
        service, name = method.split(".")
        messages = importlib.import_module(f"souk.v1.{service.removesuffix('Service').lower()}_pb2")
        request = getattr(messages, f"{name}Request")(request_id=uuid.uuid4().hex,
                                                      request_time={"seconds": int(time.time())}, **fields)
        parse = getattr(messages, f"{name}Response").FromString
        call = self.channel.unary_unary(f"/souk.v1.{service}/{name}", response_deserializer=parse)
        return call.future(request.SerializeToString(), timeout=10)


class Node:
    """Starts the node, and makes the package souk.v1 importable."""

    def __init__(self, context: Context, name: str = "node") -> None:
        self.context, self.grpc = context, import_grpc(context)
        self.process, self.port = context.node(context.folder / name, ["--http-port", "0"])
        self.http_port = json.loads((context.folder / name / "ports.json").read_text())["http"]
        self.connection = http.client.HTTPConnection("127.0.0.1", self.http_port)

    def call(self, method: str, **fields: Any) -> Any:
        return json.loads(post(self.connection, f"/souk.v1.{method}", json.dumps(fields).encode()))

    def write(self, method: str, **fields: Any) -> Any:
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        return self.call(method, requestId=str(uuid.uuid4()), requestTime=now, **fields)

    def caller(self, path: str, bodies: list[bytes]) -> Caller:
        """Sends the bodies in turn over a gRPC connection of its own."""
        channel = self.grpc.insecure_channel(f"127.0.0.1:{self.port}", [("grpc.use_local_subchannel_pool", 1)])
        call = channel.unary_unary(path)
        return lambda index: call(bodies[index % len(bodies)], timeout=30)

    def measure(self, callers: list[Caller], seconds: float) -> Sample:
        """Calls per CPU second, from callers that each wait for their responses."""
        before, end = self.context.cpu_s([self.process.pid]), time.monotonic() + seconds

        def repeat(call: Caller) -> int:
            count = 0
            while time.monotonic() < end:
                call(count)
                count += 1
            return count

        with concurrent.futures.ThreadPoolExecutor(len(callers)) as pool:
            count = sum(pool.map(repeat, callers))
        cpu_s = max(self.context.cpu_s([self.process.pid]) - before, 0.01)
        return Sample(count / cpu_s, cpu_s * 1e6 / count)
