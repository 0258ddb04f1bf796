# SPDX-License-Identifier: Apache-2.0
"""Durable reservations on one node, beside PostgreSQL and beside a call that does nothing."""
import json
import time

from lib import Case, Peer, Sample, Unavailable, no_op, reserve, threads

TITLE = "durable reserve on one node: 64 clients, 100,000 SKUs, PostgreSQL beside it"

CLIENTS = 64
KEYS = 100_000
BATCH = 50
CHANNELS = 1  # as the no-op has
OPEN_RATE = 2000
WARMUP_S = 0.5
SETTLE_S = 2
START_S = 60


class Souk:
    """One soukd with the store in it."""

    def __init__(self, context):
        program = context.build / "bin" / "soukd"
        self.load = context.build / "bin" / "souk-load"
        for needed in (program, self.load):
            if not needed.exists():
                raise Unavailable(f"{needed} is not built")
        self.context = context
        folder = context.folder / "souk"
        folder.mkdir()
        self.process = context.spawn([program, "--dir", folder, "--port", "0"])
        self.address = f"127.0.0.1:{self.port_of(folder / 'ports.json')}"
        started = time.monotonic()
        context.run_json([self.load, "--address", self.address, "--setup", "--keys", KEYS,
                          "--seconds", "0.1", "--warmup", "0"], timeout_s=300)
        context.say(f"{KEYS} SKUs imported in {time.monotonic() - started:.1f} s")
        self.runs = 0
        # What the import left to write out is not part of the first case.
        self.run(SETTLE_S)

    def port_of(self, path):
        for _ in range(START_S * 20):
            if self.process.poll() is not None:
                raise Unavailable(f"soukd ended with {self.process.returncode} at start")
            try:
                return json.loads(path.read_text())["client"]
            except (OSError, ValueError, KeyError):
                time.sleep(0.05)
        raise Unavailable(f"soukd wrote no ports.json within {START_S} s")

    def run(self, seconds, *arguments):
        self.runs += 1
        seen, _ = self.context.run_json(
            [self.load, "--address", self.address, "--keys", KEYS, "--seconds", seconds,
             "--warmup", WARMUP_S, "--server", self.process.pid, "--seed", self.runs,
             *arguments], timeout_s=seconds + 120)
        threads.await_quiet(self.context, [self.process])
        if seen["failed"]:
            raise Unavailable(f"{seen['failed']} reservations failed: {seen['reasons']}")
        return Sample(seen["ops_per_s"], seen["cpu_us"], seen["p50_us"], seen["p90_us"],
                      seen["p99_us"], {"late_us_max": seen["late_us_max"]})

    def closed(self, choice, batch=1):
        return lambda seconds: self.run(seconds, "--clients", CLIENTS, "--choice", choice,
                                        "--batch", batch, "--channels", CHANNELS)

    def open(self, rate):
        return lambda seconds: self.run(seconds, "--rate", rate, "--clients", 1024)


STATE = {}


def start(context):
    STATE["peer"] = peer = reserve.PostgresPeer(context, CLIENTS, KEYS)
    ours = Souk(context)
    name = "PostgreSQL 15, durable"
    return [
        Case("uniform", "reserve/s", ours.closed("uniform"),
             [Peer(name, peer.closed("uniform"), bar="ratio >= 2"), no_op.peer(context, CLIENTS, bar="ratio >= 0.65")]),
        Case("zipf 0.99", "reserve/s", ours.closed("zipf"),
             [Peer(name, peer.closed("zipf"), bar="ratio >= 2"),
              Peer("souk, uniform", of="uniform", bar="ratio >= 1")]),
        Case("hot", "reserve/s", ours.closed("hot"),
             [Peer("souk, uniform", of="uniform", bar="ratio >= 1")]),
        Case(f"uniform, {BATCH} per message", "reserve/s", ours.closed("uniform", BATCH),
             [Peer(f"{name}, {BATCH} per call", peer.closed("uniform", BATCH)),
              Peer(f"{name}, one per call", of="uniform", of_peer=name,
                   bar="ratio >= 7")]),
        Case(f"open loop, {OPEN_RATE}/s", "reserve/s", ours.open(OPEN_RATE)),
    ]


def stop(_context):
    if STATE.get("peer"):
        STATE["peer"].stop()
