# SPDX-License-Identifier: Apache-2.0
"""The latency of stock writes while one node with one shard loop serves the costliest legal reads.

Writes are due 500 times a second on a fixed schedule. Two clients repeat the read. `turn_ms` is the
histogram bucket of the loop's longest turn, which includes any time that the loop was preempted.
"""

import concurrent.futures
import functools
import json
import re
import time

from lib import Case, Sample, Unavailable
from lib.context import Context

TITLE = "stock write latency and the longest loop turn beside the costliest legal reads"
ROUNDS = 1
READERS = 2
WRITES_PER_S = 500
KEYS = 1000
SECONDS_SHARE = 0.4  # of --seconds for each case, since there are many
BUCKET = re.compile(r'souk_loop_turn_seconds_bucket\{le="(.*)"\}')

try:
    import costly
    import grpc
except ImportError as error:
    MISSING = f"{error}; run deploy/install-deps"
else:
    MISSING = ""


class Node:
    def __init__(self, context: Context) -> None:
        self.context, self.runs = context, 0
        folder = context.folder / "node"
        _, port = context.node(folder, ["--shard-loops", "1", "--hash-seed", "1"])
        admin = json.loads((folder / "ports.json").read_text())["admin"]
        self.client = costly.Client(f"127.0.0.1:{port}", f"127.0.0.1:{admin}", context.folder)
        self.write(0.1, "--setup")
        costly.fill(self.client)
        costly.enlarge(self.client)

    def write(self, seconds: float, *options: str) -> dict[str, float]:
        self.runs += 1
        command = [self.context.build / "bin/souk-load", "--address", self.client.address]
        command += ["--mix", "adjust", "--keys", KEYS, "--rate", WRITES_PER_S, "--clients", 5000]
        command += ["--seconds", seconds, "--warmup", 0, "--channels", 1, "--deadline-ms", 60_000]
        seen, _ = self.context.run_json([*command, "--seed", self.runs << 32, *options])
        if seen["failed"]:
            raise Unavailable(f"writes failed: {seen}")
        return dict(seen["kinds"]["adjust"])

    def turns(self) -> dict[float, float]:
        found = ((BUCKET.match(name), count) for name, count in self.client.metrics().items())
        return {float(match[1]): count for match, count in found if match}

    def repeat(self, read: "costly.Read", request: bytes, until: float) -> list[float]:
        took = []
        while (began := time.monotonic()) < until:
            try:
                costly.finish(read, self.client.start(read.method, [request]))
            except grpc.RpcError as error:
                raise Unavailable(f"{read}: {error}") from error
            took.append(time.monotonic() - began)
        return took

    def measure(self, read: "costly.Read | None", seconds: float) -> Sample:
        seconds *= SECONDS_SHARE
        request = costly.prepare(self.client, read) if read else b""
        before, until = self.turns(), time.monotonic() + seconds
        with concurrent.futures.ThreadPoolExecutor(READERS) as pool:
            readers = [
                pool.submit(self.repeat, read, request, until) for _ in range(READERS) if read
            ]
            writes = self.write(seconds)
        took = [each for reader in readers for each in reader.result()]
        turns = {bound: count - before[bound] for bound, count in self.turns().items()}
        longest = [bound for bound, count in turns.items() if count == max(turns.values())]
        extra = {
            "turn_ms": min(longest) * 1000 if longest else None,
            "read_ms": 1000 * sum(took) / len(took) if took else None,
        }
        latencies = (writes[key] for key in ("p50_us", "p90_us", "p99_us"))
        return Sample(writes["p999_us"] / 1000, None, *latencies, extra=extra)


def start(context: Context) -> list[Case]:
    if MISSING:
        raise Unavailable(MISSING)
    node = Node(context)
    return [
        Case(
            str(read or "no reads"),
            "ms, write p99.9",
            functools.partial(node.measure, read),
            bar="turn_ms <= 10",
        )
        for read in [None, *costly.READS, *costly.LARGE_READS]
    ]
