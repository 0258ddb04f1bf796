# SPDX-License-Identifier: Apache-2.0
"""The nodes, a proxy that injects faults, and the driver of the package under test."""
import concurrent.futures
import contextlib
import itertools
import json
import os
import select
import signal
import subprocess
import time

import grpc

WAIT_S = 90
# A loopback address of this process alone, so that nobody takes the port of a node that is down.
HOST = f"127.{1 + (os.getpid() >> 16)}.{os.getpid() >> 8 & 255}.{os.getpid() & 255}"


def until(what, seen):
    end = time.monotonic() + WAIT_S
    while not seen():
        assert time.monotonic() < end, f"timed out waiting for {what}"
        time.sleep(0.1)


class Node:
    def __init__(self, programs, directory, *flags, host=HOST):
        self.ports_file, self.host = directory / "ports.json", host
        self.command = [programs / "soukd", f"--dir={directory}", f"--listen={host}", f"--peer-listen={host}",
                        "--log-level=error", f"--audit-log={directory}.audit", "--watch-heartbeat-ms=300", *flags]
        self.port = 0
        self.start()

    def start(self):
        self.ports_file.unlink(missing_ok=True)
        self.process = subprocess.Popen([*self.command, f"--port={self.port}"])
        until("a node", lambda: self.process.poll() is not None or self.ports_file.exists())
        self.port = self.read_ports()["client"]
        self.address = f"{self.host}:{self.port}"

    def read_ports(self):
        return json.loads(self.ports_file.read_text())

    def kill(self):
        self.process.kill()
        self.process.wait()


class Cluster(contextlib.ExitStack):
    def __init__(self, programs, directory):
        super().__init__()
        self.bin, self.directory, self.nodes = programs, directory, []

    def __enter__(self):
        with contextlib.ExitStack() as on_failure:
            on_failure.callback(self.close)
            first = self.add_node()
            self.souk("cluster", "init")
            until("the peer port", lambda: first.read_ports()["peer"])
            for _ in range(2):
                self.add_node(f"--join={HOST}:{first.read_ports()['peer']}")
            self.settle()
            on_failure.pop_all()
        return self

    def add_node(self, *flags):
        node = Node(self.bin, self.directory / f"node{len(self.nodes)}", *flags)
        self.callback(node.kill)
        self.nodes.append(node)
        self.addresses = ",".join(each.address for each in self.nodes)
        return node

    def souk(self, *words, check=True):
        done = subprocess.run([self.bin / "souk", "--address", self.addresses, "-o", "json", *words],
                              capture_output=True, text=True, check=False)
        assert done.returncode == 0 or not check, done.stdout + done.stderr
        return json.loads(done.stdout or "{}")

    def call(self, method, **request):
        return self.souk("call", "--defaults", method, json.dumps(request))

    def level(self, sku):
        return self.call("GetStockLevel", sku_id=sku, location_id="berlin")["level"]

    def on_hand(self, sku):
        return int(self.level(sku)["onHand"])

    def skus(self, name, count=1):
        """New SKUs without stock. Several are spread over the shards."""
        ids = [f"{name}-{number}" for number in range(count)]
        for sku in ids:
            self.call("UpsertSku", sku={"sku_id": sku, "name": sku})
        return ids

    def settle(self):
        def settled():
            shards = self.souk("cluster", "status", check=False).get("shards")
            return shards and all(
                shard["from_leader"] and len(shard["replicas"]) == 3 and
                all(each["role"] == "voter" and each["active"] and each["lag"] == 0 for each in shard["replicas"])
                for shard in shards)

        until("three voters of every shard", settled)

    @contextlib.contextmanager
    def killed(self, *nodes):
        for node in nodes:
            node.kill()
        try:
            yield
        finally:
            for node in nodes:
                node.start()
            self.settle()

    @contextlib.contextmanager
    def frozen(self, node):
        node.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            node.process.send_signal(signal.SIGCONT)
            self.settle()


class Proxy(grpc.GenericRpcHandler):
    """Forwards calls to a node. Each call first takes a fault from `faults`, while there is one.

    A fault is a generator function of the node's responses (not requested until it iterates over
    them) and the call's context. It yields what the client gets.
    """

    def __init__(self, cluster):
        self.channel = grpc.insecure_channel(cluster.nodes[0].address, [("grpc.use_local_subchannel_pool", 1)])
        self.faults, self.calls = [], []
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(8), handlers=[self])
        self.port = self.server.add_insecure_port("127.0.0.1:0")
        self.address = f"127.0.0.1:{self.port}"

    def __enter__(self):
        self.server.start()
        return self

    def __exit__(self, *_):
        self.server.stop(0).wait()
        self.channel.close()

    def service(self, details):
        def forward(requests, context):
            def until_cancelled():
                with contextlib.suppress(grpc.RpcError):
                    yield from requests

            call = self.channel.stream_stream(details.method)(until_cancelled())
            context.add_callback(call.cancel)
            try:
                yield from call
            except grpc.RpcError as error:
                context.set_trailing_metadata(error.trailing_metadata())
                context.abort(error.code(), error.details())

        def handle(requests, context):
            self.calls.append({"time": time.monotonic(), "timeout_s": context.time_remaining(),
                               **dict(details.invocation_metadata)})
            if self.faults:  # as Souk does, it reads the first message before it fails a call
                requests = itertools.chain(list(itertools.islice(requests, 1)), requests)
            responses = forward(requests, context)
            return self.faults.pop(0)(responses, context) if self.faults else responses

        return grpc.stream_stream_rpc_method_handler(handle)


class Driver:
    """A program that makes the calls that it reads as JSON lines; README.md has the protocol."""

    def __init__(self, command, directory):
        self.process = subprocess.Popen(command, cwd=directory, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def begin(self, op, **arguments):
        print(json.dumps({"op": op, **arguments}), file=self.process.stdin, flush=True)

    def reply(self):
        assert select.select([self.process.stdout], [], [], WAIT_S)[0], "the driver hangs"
        return json.loads(self.process.stdout.readline())

    def result(self):
        reply = self.reply()
        assert "result" in reply, reply
        return reply["result"]

    def do(self, op, **arguments):
        self.begin(op, **arguments)
        return self.result()

    def error(self, op, **arguments):
        self.begin(op, **arguments)
        reply = self.reply()
        assert "error" in reply, reply
        return reply["error"]

    def connect(self, addresses, **options):
        self.do("connect", addresses=addresses, **options)

    def call(self, method, **request):
        return self.do("call", method=method, request=request)

    def failure(self, method, **request):
        return self.error("call", method=method, request=request)
