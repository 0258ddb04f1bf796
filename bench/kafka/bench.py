# SPDX-License-Identifier: Apache-2.0
"""Stock updates from a Kafka topic, beside the same updates from a file."""
import json
import os
import subprocess
import time
from pathlib import Path
from typing import Any

from lib import Case, Peer, Sample, Unavailable

TITLE = "souk kafka beside souk stock stream: updates per second"
ROUNDS = 3

SKUS = 10_000
UPDATES_PER_S = 200_000  # for each second asked for
FIELDS = ("sku_id", "location_id", "delta")


class Feeds:
    def __init__(self, context: Any) -> None:
        self.context = context
        self.tools = Path(context.source) / "tests/lib/kafka"
        self.count = max(SKUS, int(UPDATES_PER_S * context.seconds))
        self.turn = 0
        if context.install:
            subprocess.run([self.tools / "broker.sh", context.build], check=False)
        if not (context.build / "kafka/pom.xml").exists():
            raise Unavailable("Kafka is not installed")
        port = context.port()
        self.brokers = f"127.0.0.1:{port}"
        self.broker = context.spawn([self.tools / "broker.sh", context.build, context.folder / "broker",
                                     "127.0.0.1", str(port), str(context.port())])
        self.node, port = context.node(context.folder / "node")
        self.souk = [context.build / "bin/souk", "--address", f"127.0.0.1:{port}", "-o", "json"]

    def load(self) -> None:
        folder = self.context.folder
        (folder / "skus.csv").write_text("sku_id,name\n" + "".join(f"SKU-{i},Item\n" for i in range(SKUS)))
        self.context.run_json([*self.souk, "location", "put", "berlin"])
        self.context.run_json([*self.souk, "import", "catalog", folder / "skus.csv"])
        rows = [(f"SKU-{i * 7919 % SKUS}", "berlin", 1 + i % 9) for i in range(self.count)]
        values = [json.dumps(dict(zip(FIELDS, row)), separators=(",", ":")) for row in rows]
        (folder / "updates.csv").write_text("".join(f"{a},{b},{c}\n" for a, b, c in [FIELDS, *rows]))
        (folder / "updates.jsonl").write_text("\n".join(values) + "\n")
        client = [str(self.tools / "client.py"), self.brokers]
        subprocess.run([*client, "create", "stock:4", "dead:1"], check=True)
        subprocess.run([*client, "produce", "stock"], check=True, text=True,
                       input="".join(f"{row[0]}\t{value}\n" for row, value in zip(rows, values)))

    def measure(self, arguments: list[Any], servers: list[int]) -> Sample:
        before_s, started = self.context.cpu_s(servers), time.monotonic()
        # Through time(1), because a child's peak would otherwise start at that of this process.
        peak = self.context.folder / "peak"
        seen, cpu_s = self.context.run_json(["/usr/bin/time", "-f", "%M", "-o", peak, *self.souk, *arguments],
                                            timeout_s=600)
        took_s = time.monotonic() - started
        applied = seen.get("topics", [seen])[0]["applied"]
        if applied != self.count:
            raise RuntimeError(f"{applied} of {self.count} updates were applied")
        cpu_s += self.context.cpu_s(servers) - before_s
        return Sample(self.count / took_s, cpu_s * 1e6 / self.count,
                      extra={"peak_mib": int(peak.read_text()) // 1024})

    def source(self) -> str:
        self.turn += 1
        return f"round-{self.turn}"

    def from_kafka(self, _seconds: float) -> Sample:
        document = self.context.folder / "kafka.yaml"
        document.write_text(json.dumps({"apiVersion": "souk.dev/v1", "kind": "KafkaConnector", "spec": {
            "name": self.source(), "brokers": self.brokers, "deadLetterTopic": "dead",
            "inputs": [{"topic": "stock", "kind": "stock"}]}}))
        return self.measure(["kafka", document, "--once"], [self.node.pid, self.broker.pid])

    def from_file(self, name: str) -> Sample:
        return self.measure(["stock", "stream", self.context.folder / name, "--source", self.source()],
                            [self.node.pid])


def start(context: Any) -> list[Case]:
    if not os.access("/usr/bin/time", os.X_OK) and not context.install:
        raise Unavailable("time is not installed")
    feeds = Feeds(context)
    feeds.load()
    return [Case("stock updates", "update/s", feeds.from_kafka, bar="peak_mib <= 200", peers=[
        Peer("souk stock stream, CSV", lambda _: feeds.from_file("updates.csv"), bar="ratio >= 0.5"),
        Peer("souk stock stream, JSON Lines", lambda _: feeds.from_file("updates.jsonl"), bar="ratio >= 0.5")])]
