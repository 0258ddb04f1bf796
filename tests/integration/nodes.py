# SPDX-License-Identifier: Apache-2.0
"""Running nodes, called through plain gRPC stubs: nothing is tried again, or elsewhere."""
import contextlib
import importlib
import os
import pathlib
import queue
import signal
import sys
import time
import uuid

import grpc

FILES = ("backup catalog cluster console customer delivery event forecast hold import insight key limit location lot "
         "route merchandising order outcome persona price ranker recommend report scrub secret segment stock "
         "timeline trigger").split()
METHODS = {
    method.name: (module, method)
    for module in (importlib.import_module(f"souk.v1.{name}_pb2") for name in FILES)
    for service in module.DESCRIPTOR.services_by_name.values()
    for method in service.methods
}
SKUS = [f"S{number}" for number in range(12)]  # some on every shard
called = set()


def once():
    return dict(request_id=uuid.uuid4().hex, request_time={"seconds": int(time.time())})


class Stream:
    def __init__(self, begin, request):
        self.request, self.outgoing = request, queue.Queue()
        self.incoming = begin(iter(self.outgoing.get, None), timeout=60)

    def ask(self, wanted=None, **fields):
        """Sends a message, and waits for one that has the field WANTED."""
        self.outgoing.put(self.request(**fields))
        answer = next(each for each in self.incoming if not wanted or each.HasField(wanted))
        return getattr(answer, wanted) if wanted else answer


class Node:
    """node.Method(field=...) for every method; request ids are filled in."""

    def __init__(self, address, pid):
        self.pid = pid
        self.channel = grpc.insecure_channel(address)
        self.token = b""  # of the last unary call
        self.replayed = False

    def __getattr__(self, name):
        module, method = METHODS[name]
        stubs = importlib.import_module(module.__name__ + "_grpc")
        stub = getattr(getattr(stubs, method.containing_service.name + "Stub")(self.channel), name)
        request = getattr(module, method.input_type.name)
        called.add(name)

        def call(timeout=20, **fields):
            if isinstance(stub, grpc.StreamStreamMultiCallable):
                return Stream(stub, request)
            if isinstance(stub, grpc.UnaryStreamMultiCallable):
                return stub(request(**fields), timeout=60)
            if "request_time" in method.input_type.fields_by_name:
                fields = {**once(), **fields}
            answer, ended = stub.with_call(request(**fields), timeout=timeout)
            self.token = dict(ended.trailing_metadata()).get("souk-session-bin", b"")
            self.replayed = "souk-replayed" in dict(ended.trailing_metadata())
            return answer

        return call


def refusal(call, **fields):
    try:
        call(**fields)
    except grpc.RpcError as error:
        return error.code().name
    return None


def until(seen):
    for _ in range(200):
        if seen():
            return
        time.sleep(0.1)
    raise AssertionError("waited in vain")


def lead_all(node, leader):
    for _ in range(200):
        others = [s for s in node.GetCluster().shards if s.leader_node_id != leader]
        if not others:
            return
        for shard in others:
            refusal(node.TransferLeader, shard_id=shard.shard_id, node_id=leader)
        time.sleep(0.1)
    raise AssertionError(f"node {leader} does not come to lead")


def lines(skus):
    return [{"sku_id": sku, "location_id": "a", "quantity": 1} for sku in skus]


def purchases(customer, skus):
    common = dict(customer_id=customer, kind="EVENT_KIND_PURCHASE", quantity=1)
    return [dict(event_id=uuid.uuid4().hex, sku_id=sku, **common) for sku in skus]


def freeze(pid):
    """On a busy machine threads run on for a while after the signal."""
    os.kill(pid, signal.SIGSTOP)
    for _ in range(2000):
        with contextlib.suppress(OSError):  # a thread has just ended
            if all(") T " in each.read_text() for each in pathlib.Path(f"/proc/{pid}").glob("task/*/stat")):
                return
        time.sleep(0.01)
    raise AssertionError(f"process {pid} does not stop")


@contextlib.contextmanager
def frozen(*nodes):
    for node in nodes:
        freeze(node.pid)
    yield
    for node in nodes:
        os.kill(node.pid, signal.SIGCONT)


def given():
    """The nodes that python_with of python.bash names."""
    return [Node(address, int(pid)) for address, pid in zip(sys.argv[1::2], sys.argv[2::2])]


def run(test, *arguments):
    test(*arguments)
    print("ok -", test.__name__.replace("_", " "), flush=True)
