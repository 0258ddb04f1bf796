# SPDX-License-Identifier: Apache-2.0
"""Streams of stock, what else goes on beside them, and many levels; see the README."""
import json
import pathlib
import subprocess
import time

import peers
from lib import Case, Peer, Sample, Unavailable, threads

TITLE = "warehouse streams, holds and watches beside them, reads, 10 million levels"

KEYS = 100_000
LEVELS = 10_000_000
SHORT_S = 3  # a run with less than this for each side is a trial, with little data
SHORT_KEYS, SHORT_LEVELS = 10_000, 100_000
LOCATIONS = 10
OFFERED = 50_000  # updates per second beside the holds, and of a watch
HOLDS = 500  # per second, open loop
READ = 50
SHARDS = 3
WARMUP_S = 0.5
SETTLE_S = 1
RESTART_S = 300


def arguments(parser):
    parser.add_argument("--levels", type=int,
                        help=f"of the restart; {LEVELS}, or {SHORT_LEVELS} below {SHORT_S} s")


class Node:
    """A soukd with SKUs that have more units than a run can take."""

    def __init__(self, context, name, keys, *options):
        self.context, self.keys = context, keys
        self.process, port = context.node(context.folder / name, options)
        self.address = f"127.0.0.1:{port}"
        self.runs = 0
        self.load(SETTLE_S, "--setup")

    def command(self, program, seconds, *arguments):
        self.runs += 1
        return [self.context.build / "bin" / program, "--address", self.address, "--keys", self.keys,
                "--seconds", seconds, "--warmup", WARMUP_S, "--seed", self.runs, "--server",
                self.process.pid, *arguments]

    def load(self, seconds, *arguments):
        seen, _ = self.context.run_json(self.command("souk-load", seconds, *arguments),
                                        timeout_s=seconds + 120)
        if seen["failed"]:
            raise Unavailable(f"{seen['failed']} operations failed: {seen['reasons']}")
        return Sample(seen["ops_per_s"], seen["cpu_us"], seen["p50_us"], seen["p90_us"],
                      seen["p99_us"], {"late_us_max": seen["late_us_max"]})

    def stream(self, seconds, *arguments):
        seen, _ = self.context.run_json(self.command("bench_stock", seconds, *arguments),
                                        timeout_s=seconds + 120)
        if seen["refused"]:
            raise Unavailable(f"{seen['refused']} updates were refused")
        threads.await_quiet(self.context, [self.process])
        return seen

    def updates(self, kind):
        def run(seconds):
            seen = self.stream(seconds, "--kind", kind, "--batch", peers.UPDATES)
            return Sample(seen["updates_per_s"], seen["cpu_us"])
        return run

    def watch(self, seconds):
        """The latency is from when an update was due until the watcher has its change."""
        seen = self.stream(seconds, "--kind", "absolute", "--rate", OFFERED, "--watch")
        return Sample(seen["updates_per_s"], seen["cpu_us"], seen["p50_us"], seen["p90_us"],
                      seen["p99_us"], {"lag_us_max": seen["lag_us_max"]})

    def holds(self, seconds, *arguments):
        return self.load(seconds, "--rate", HOLDS, "--clients", 1024, *arguments)

    def holds_beside_updates(self, seconds):
        command = self.command("bench_stock", seconds + 2 * WARMUP_S, "--kind", "absolute",
                               "--rate", OFFERED)
        with subprocess.Popen([str(part) for part in command], stdout=subprocess.PIPE) as stream:
            try:
                sample = self.holds(seconds)
                told, _ = stream.communicate(timeout=seconds + 120)
            finally:
                stream.kill()  # ours, and by now done unless something failed
        if stream.returncode != 0:
            raise Unavailable(f"the updates beside ended with {stream.returncode}")
        threads.await_quiet(self.context, [self.process])
        sample.extra["updates_per_s"] = json.loads(told)["updates_per_s"]
        return sample

    def levels(self, seconds):
        return self.load(seconds, "--mix", "read", "--batch", READ, "--clients", peers.READERS)


class Spread:
    """A node with several SKU shards; started when its first case runs."""

    def __init__(self, context, keys):
        self.start = lambda: Node(context, "spread", keys, "--sku-shards", SHARDS)
        self.node = None

    def holds(self, lines):
        def run(seconds):
            self.node = self.node or self.start()
            return self.node.holds(seconds, "--lines", lines)
        return run


class Many:
    """A node with very many levels, killed and started again; once, whatever the rounds."""

    def __init__(self, context, levels):
        self.context, self.count = context, levels
        self.seen = None

    def measure(self):
        context, folder = self.context, self.context.folder / "many"
        process, port = context.node(folder)
        filled, _ = context.run_json(
            [context.build / "bin" / "bench_stock", "--address", f"127.0.0.1:{port}", "--fill",
             "--keys", self.count // LOCATIONS, "--locations", LOCATIONS, "--server", process.pid],
            timeout_s=1800)
        context.say(f"{self.count} levels written at {filled['updates_per_s']:.0f}/s")
        process.kill()
        process.wait()
        started = time.monotonic()
        process, port = context.node(folder, start_s=RESTART_S)
        level = subprocess.run([context.build / "bin" / "souk", "--address", f"127.0.0.1:{port}",
                                "stock", "get", "sku-000042"], capture_output=True, check=False)
        restart_s = time.monotonic() - started
        if level.returncode != 0:
            raise Unavailable(f"no level after the restart: {level.stderr.decode()[-300:]}")
        status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
        resident = int(status.partition("VmRSS:")[2].split()[0]) * 1024
        disk = sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())
        process.terminate()
        process.wait()
        return {"bytes": resident / self.count, "restart_s": restart_s,
                "disk": disk / self.count, "filled_per_s": filled["updates_per_s"]}

    def figure(self, name, *more):
        def run(_seconds):
            self.seen = self.seen or self.measure()
            return Sample(self.seen[name], extra={key: self.seen[key] for key in more})
        return run


STATE = {}


def start(context):
    short = context.seconds < SHORT_S
    keys = SHORT_KEYS if short else KEYS
    levels = getattr(context.options, "levels", None) or (SHORT_LEVELS if short else LEVELS)
    STATE["postgres"] = postgres = peers.Postgres(context, keys)
    redis = peers.Redis(context, keys)
    node, spread, many = Node(context, "souk", keys), Spread(context, keys), Many(context, levels)

    def beside(bar, run_postgres, run_redis, redis_bar=""):
        return [Peer("PostgreSQL 15, durable", run_postgres, bar=bar),
                Peer("Redis 7, AOF always", run_redis, bar=redis_bar)]
    alone, one = f"{HOLDS} holds/s alone", f"a hold on one of {SHARDS} shards"
    return [
        Case("absolute updates", "update/s", node.updates("absolute"),
             beside("ours >= 150000", postgres.updates(True), redis.updates(True))),
        Case("deltas", "update/s", node.updates("delta"),
             beside("ours >= 100000", postgres.updates(False), redis.updates(False))),
        Case(alone, "hold/s", node.holds),
        Case(f"{HOLDS} holds/s beside {OFFERED} updates/s", "hold/s", node.holds_beside_updates,
             [Peer("alone", of=alone, bar="p99_ratio <= 2")]),
        Case(f"a watcher of {OFFERED} updates/s", "update/s", node.watch, bar="p99_us <= 100000"),
        Case(f"levels of {READ} SKUs", "level/s", node.levels,
             beside("", postgres.levels(READ), redis.levels(READ), "ratio >= 0.9")),
        Case(one, "hold/s", spread.holds(1)),
        Case(f"a hold over {SHARDS} shards", "hold/s", spread.holds(SHARDS),
             [Peer("on one shard", of=one, bar="p50_ratio <= 4")], optional=True),
        Case(f"{levels} levels, memory", "byte/level", many.figure("bytes", "disk")),
        Case(f"{levels} levels, restart", "s", many.figure("restart_s", "filled_per_s"),
             bar="ours <= 30"),
    ]


def stop(_context):
    if STATE.get("postgres"):
        STATE["postgres"].stop()
