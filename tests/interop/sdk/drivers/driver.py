# SPDX-License-Identifier: Apache-2.0
"""Drives the Python package; ../README.md has the protocol."""
import concurrent.futures
import dataclasses
import importlib
import json
import math
import re
import sys
import threading

import grpc
import souk
import souk.v1.hold_pb2_grpc  # programs with plain stubs still find them
from google.protobuf import json_format
from google.protobuf.message import Message


def parse(name, value):
    return json_format.ParseDict(value, getattr(souk.v1, name)())


def seconds(command, **names):
    return {option: math.inf if command[name] < 0 else command[name] / 1000
            for option, name in names.items() if name in command}


class Mark(grpc.UnaryUnaryClientInterceptor, grpc.StreamStreamClientInterceptor):
    def intercept_unary_unary(self, proceed, details, request):
        return proceed(details._replace(metadata=[("marked", "yes")]), request)

    intercept_stream_stream = intercept_unary_unary


class Driver:
    def method(self, command, suffix=""):
        return getattr(self.client, re.sub(r"(?<!^)(?=[A-Z])", "_", command["method"]).lower() + suffix)

    def request(self, command):
        return parse(command["method"] + "Request", command["request"])

    def connect(self, command):
        files = [command.get(name) for name in ("authority", "certificate", "key")]
        self.client = (importlib.import_module("blocking").connect if sys.argv[1:] == ["asyncio"] else souk.Client)(
            command["addresses"], api_key=command.get("api_key"), tls=souk.Tls(*files) if any(files) else None,
            interceptors=[Mark()] if command.get("marked") else [], max_calls=command.get("max_calls", 99),
            **seconds(command, timeout="timeout_ms", outage_timeout="outage_ms", stall_timeout="stall_ms"))

    def close(self, command):
        closed = getattr(self, {"sender": "sender", "watch": "messages"}.get(command.get("what"), "client"))
        threading.Timer(command["after_ms"] / 1000, closed.close).start()

    def call(self, command):
        request = self.request(command)
        if command.get("twice"):
            self.method(command)(request)
        return self.method(command)(request, **seconds(command, timeout="timeout_ms"))

    def start(self, command):
        concurrent.futures.ThreadPoolExecutor(1).submit(self.client.get_sku, sku_id="MUG", timeout=command["after_ms"] / 1000)

    def all(self, command):
        return list(self.method(command, "_all")(self.request(command)))

    def open(self, command):
        self.update = "CatalogUpdate" if command["method"] == "StreamCatalog" else "StockUpdate"
        self.sender = self.method(command)(parse("StockStreamOpen", command["request"]))
        return self.sender.position

    def send(self, command):
        result = self.sender.send(parse(self.update, each) for each in command["updates"])
        return dataclasses.asdict(result) | {"position": self.sender.position}

    def send_together(self, command):
        with concurrent.futures.ThreadPoolExecutor(command["threads"]) as pool:
            return [result["applied"] for result in pool.map(self.send, [command] * command["threads"])]

    def drop_streams(self, _):
        self.client.stream_events()
        self.client.stream_stock_updates(source_id="dropped")
        next(self.client.watch_stock(sku_ids=["MUG"]))

    def count_threads(self, _):
        return threading.active_count()

    def watch(self, command):
        self.messages = self.method(command)(self.request(command))

    def next(self, _):
        return next(self.messages, None)

    def stream(self, command):
        if "request" in command:
            return list(self.method(command)(self.request(command)))
        with self.method(command)() as stream:
            for request in command["requests"]:
                stream.send(parse(command["method"] + "Request", request))
            stream.close_send()
            return list(stream)


def describe(error):
    return {"reason": error.reason, "code": error.code.value[0], "message": str(error),
            "typed": isinstance(error, souk.errors.InsufficientStockError), "metadata": error.metadata,
            "violations": error.violations, "outcome_unknown": error.outcome_unknown, "request": error.request,
            "response": error.response if isinstance(error.response, Message) else None,
            "failures": [{"index": each.index, "reason": each.reason} for each in error.failures]}


driver = Driver()
for command in map(json.loads, sys.stdin):
    try:
        reply = {"result": getattr(driver, command["op"])(command)}
    except souk.SoukError as error:
        reply = {"error": describe(error)}
    except ValueError as error:
        reply = {"invalid": str(error)}
    print(json.dumps(reply, default=json_format.MessageToDict), flush=True)
