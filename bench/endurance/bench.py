# SPDX-License-Identifier: Apache-2.0
"""Events and finished holds on one node, far beyond what fits into its memory budget.

--full sends 20 million events and 5 million holds under 2 GiB. Without it, --seconds scales the
run down. bench_endurance.c describes the traffic, and fails on a permanent refusal.
"""
import argparse
import json
import subprocess
import time
import urllib.request
from typing import Any

from lib import Case, Sample, Unavailable

TITLE = "20 million events and 5 million holds under a 2 GiB budget: memory stays flat"
ROUNDS = 1

SKUS = 20_000
EVENTS_PER_ROUND = 16_000
HOLDS_PER_ROUND = 4_000
FULL_ROUNDS = 1_250
ROUNDS_PER_S = 3
MIB = 1 << 20
PARTS = ("fixed", "evidence", "request_ids", "ended_holds")
WINDOWS = ("evidence", "event_id", "request_id", "expired_hold")


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--full", action="store_true", help="the whole run, not a sample")
    parser.add_argument("--budget-mib", type=int, default=2048, help="the node's memory budget")


def scrape(port: int) -> dict[str, float]:
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=60) as page:
        lines = [line.rpartition(" ") for line in page.read().decode().splitlines()]
    return {name: float(value) for name, _, value in lines if name.startswith("souk_")}


def resident_mib(pid: int, key: str) -> float:
    with open(f"/proc/{pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) for line in status if line.startswith(key)) / 1024


class Endurance:
    def __init__(self, context: Any) -> None:
        self.context = context
        self.bin = context.build / "bin"
        self.budget_mib = getattr(context.options, "budget_mib", 2048)
        self.results: dict[str, Sample] = {}
        self.runs = 0
        for name in ("soukd", "souk-load", "bench_endurance"):
            if not (self.bin / name).exists():
                raise Unavailable(f"{self.bin / name} is not built")

    def drive(self, pid: int, port: int, admin: int, rounds: int) -> tuple[list[float], list[str]]:
        """Resident MiB after each round, and the driver's last line."""
        driver = self.context.spawn(
            [self.bin / "bench_endurance", f"127.0.0.1:{port}", SKUS, rounds],
            stdout=subprocess.PIPE, text=True)
        resident: list[float] = []
        line = ""
        for line in driver.stdout:
            resident.append(resident_mib(pid, "VmRSS"))
            if len(resident) % max(1, rounds // 25) == 0:
                metrics = scrape(admin)
                parts = ", ".join(f"{part} {metrics[f'souk_memory_{part}_bytes'] / MIB:.0f}"
                                  for part in PARTS)
                self.context.say(f"round {len(resident)} of {rounds}: {resident[-1]:.0f} MiB "
                                 f"({parts}), {line.split()[1]} refusals")
        if driver.wait() != 0:
            log = self.context.folder / f"process-{len(self.context.processes) - 1}.log"
            raise Unavailable(f"after {len(resident)} rounds: {log.read_text().strip()[-300:]}")
        return resident, line.split()

    def run(self, seconds: float) -> Sample:
        full = getattr(self.context.options, "full", False)
        rounds = FULL_ROUNDS if full else max(3, int(seconds * ROUNDS_PER_S))
        self.runs += 1
        folder = self.context.folder / f"node-{self.runs}"
        node, port = self.context.node(folder, ["--memory-budget-bytes", self.budget_mib * MIB])
        admin = json.loads((folder / "ports.json").read_text())["admin"]
        self.context.run_json([self.bin / "souk-load", "--address", f"127.0.0.1:{port}", "--setup",
                               "--keys", SKUS, "--mix", "read=1", "--seconds", "0.01",
                               "--warmup", "0"], timeout_s=600)
        started = time.monotonic()
        resident, last = self.drive(node.pid, port, admin, rounds)
        took_s = time.monotonic() - started
        time.sleep(3)  # for the last carts to expire, and the gauges to show it
        metrics = scrape(admin)
        if metrics["souk_holds_open"] != 0:
            raise Unavailable(f"{metrics['souk_holds_open']:.0f} holds did not finish")
        third = resident[len(resident) * 2 // 3:]
        self.results["growth"] = Sample(
            (max(third) - min(third)) * 100 / min(third),
            extra={"least_mib": min(third), "most_mib": max(third)})
        self.results["refused"] = Sample(float(last[2]), extra={"refusals": int(last[1])})
        peak = Sample(
            resident_mib(node.pid, "VmHWM"),
            self.context.cpu_s([node.pid]) * 1e6 / (rounds * (EVENTS_PER_ROUND + HOLDS_PER_ROUND)),
            extra={"events_stored": metrics["souk_events_stored_total"],
                   "holds": rounds * HOLDS_PER_ROUND, "seconds": took_s,
                   "holds_expired": metrics["souk_holds_expired_total"],
                   **{f"{name}_window_s": metrics[f"souk_{name}_window_seconds"]
                      for name in WINDOWS}})
        node.terminate()
        node.wait(120)
        self.context.say(json.dumps({name: sample.extra for name, sample in
                                     {"peak": peak, **self.results}.items()}))
        return peak

    def result(self, name: str) -> Sample:
        if name not in self.results:
            raise Unavailable("the run did not finish")
        return self.results[name]


def start(context: Any) -> list[Case]:
    bench = Endurance(context)
    return [Case("peak resident memory", "MiB", bench.run, bar=f"ours <= {bench.budget_mib}"),
            Case("range of memory, last third", "%", lambda _: bench.result("growth"),
                 bar="ours <= 5"),
            Case("longest refusal", "s", lambda _: bench.result("refused"), bar="ours <= 2")]
