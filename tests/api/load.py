# SPDX-License-Identifier: Apache-2.0
"""Impatient callers of every RPC: load.py DIRECTORY SEED ADDRESS...

Creates DIRECTORY/loading, and calls until that file is gone and every RPC has succeeded."""
import collections
import concurrent.futures
import pathlib
import random
import sys
import threading
import time

import grpc
import scenarios
from generator import Generator, Recent
from google.protobuf import text_format
from schema import METHODS, walk
from transport import Node

CALLERS = 20
LOAD_MAX_S = 1200
CATCH_UP_MAX_S = 120
# RPCs that are called but cannot succeed here.
EXEMPT = {
    "InitCluster": "the cluster exists",
    "RemoveNode": "every node is needed",
    "ReplayJournal": "only a restored cluster accepts it, which whole_api.bash checks",
}
# How often an RPC is called, relative to one that is not listed.
WEIGHTS = {"RecordOrder": 12, "CreateHold": 10, "Recommend": 12, "RecordEvents": 4, "AdjustStock": 4,
           "ReadBackup": 0.1, "SplitShard": 0.05, "RotateSecret": 0.05, "BeginBackup": 0.1, "CutArchive": 0.1,
           "TrainRanker": 0.2, "RebuildEvidence": 0.2, "PurgeErased": 0.1, "Scrub": 0.1, "VerifyShard": 0.2,
           "AddReplica": 0.2, "RemoveReplica": 0.1, "TransferLeader": 0.3, "RevokeKey": 0.3, "EraseCustomer": 0.5}
SERVER_FAULTS = {code.value[0]: code.name for code in (grpc.StatusCode.INTERNAL, grpc.StatusCode.DATA_LOSS)}


def one_line(message):
    return text_format.MessageToString(message, as_one_line=True)


def paced(messages, pause_s):
    for message in messages:
        yield message
        time.sleep(pause_s)


class Load:
    def __init__(self, directory, nodes, log):
        self.flag, self.nodes, self.log = directory / "loading", nodes, log
        self.recent = Recent()
        self.lock = threading.Lock()
        self.outcomes = {name: collections.Counter() for name in METHODS}
        self.end = time.monotonic() + LOAD_MAX_S

    def missing(self):
        return [name for name, seen in self.outcomes.items() if not seen["OK"] and name not in EXEMPT]

    def next_rpc(self, gen):
        missing, calm = self.missing(), not self.flag.exists()
        with self.lock:
            if calm:
                self.end = min(self.end, time.monotonic() + CATCH_UP_MAX_S * bool(missing))
            if time.monotonic() >= self.end:
                return None
        if missing and gen.chance(0.6 if calm else 0.05):
            return gen.rng.choice(missing)
        return gen.rng.choices(list(METHODS), [WEIGHTS.get(name, 1) for name in METHODS])[0]

    def send(self, gen, method, requests):
        node = gen.rng.choice(self.nodes)
        timeout = gen.rng.uniform(0.001, 0.05) if gen.chance(1 / 7) else gen.rng.choice([0.3, 1, 1, 6])
        key = gen.pick("CreateKeyResponse") if gen.chance(0.1) else None
        headers = [("authorization", f"Bearer {key.secret}"), ("origin", "https://shop.example")] if key else []
        if method.client_streaming or method.server_streaming:
            messages = paced(requests, gen.rng.choice([0, 0.01, 0.05]))
            return node.stream(method, messages, min(timeout, 1.5), headers, gen.rng.choice([1, 2, 3, 100]))
        call = node.post if key and gen.chance(0.5) else node.unary
        return call(method, requests[0], timeout, headers)

    def record(self, gen, name, requests, result):
        # A watch has no end but its deadline.
        succeeded = result.code == "OK" or (result.responses and result.code == "DEADLINE_EXCEEDED")
        sent = " | ".join(map(one_line, requests))
        with self.lock:
            self.outcomes[name]["OK" if succeeded else result.reason or result.code] += 1
            print(f"{time.time():.3f} {name} {result.code} {result.message!r} <- {sent}", file=self.log, flush=True)
        assert result.code not in SERVER_FAULTS.values(), f"{name}: {result.code}: {result.message} <- {sent}"
        for response in result.responses:
            scenarios.learn(gen, requests[0], response)
            for part in walk(response):
                assert getattr(part, "code", 0) not in SERVER_FAULTS, f"{name}: {one_line(part)} <- {sent}"
                gen.learn(part)
        for request in requests if succeeded else []:
            for part in walk(request):
                gen.remember(part.DESCRIPTOR.name, part)

    def call(self, gen, name):
        method = METHODS[name]
        requests = scenarios.next_stream(gen, name) if method.client_streaming else [scenarios.next_request(gen, name)]
        for _ in range(1 + gen.chance(1 / 4)):
            self.record(gen, name, requests, self.send(gen, method, requests))

    def run_caller(self, seed, number):
        gen = Generator(random.Random(f"{seed}/{number}"), self.recent, extreme=seed % 2 == 1)
        try:
            while name := self.next_rpc(gen):
                for step in scenarios.sequence_to(gen, name):
                    self.call(gen, step)
        finally:
            with self.lock:
                self.end = 0


def main(directory, seed, addresses):
    unknown = {*EXEMPT, *WEIGHTS, *scenarios.COPIES, *scenarios.RELATE, *scenarios.PREREQUISITES} - set(METHODS)
    assert not unknown, f"no such RPCs: {unknown}"
    with open(directory / "calls.txt", "w", encoding="utf-8") as log:
        load = Load(directory, [Node(address) for address in addresses], log)
        load.flag.touch()
        with concurrent.futures.ThreadPoolExecutor(CALLERS) as pool:
            list(pool.map(load.run_caller, [seed] * CALLERS, range(CALLERS)))
    assert not load.missing(), f"never succeeded: { {name: load.outcomes[name] for name in load.missing()} }"
    total = sum(load.outcomes.values(), collections.Counter())
    print(f"# {total.total()} calls of {len(METHODS)} RPCs: {dict(total.most_common(6))}")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), int(sys.argv[2]), sys.argv[3:])
