# SPDX-License-Identifier: Apache-2.0
"""The cases of monitoring.sh. Node 1 leads the data shards; only node 3 has legacy names."""
import json
import math
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import time
import urllib.parse
import urllib.request

import yaml

TOP = pathlib.Path(__file__).resolve().parents[2]
MONITORING = TOP / "deploy/monitoring"
RULES = {rule["alert"]: rule for group in
         yaml.safe_load((MONITORING / "alerts.yaml").read_text())["groups"]
         for rule in group["rules"]}
SHARDS = {"1", "2", "3", "4", "5", "1000000"}
SOUK, ADDRESS, FOLDER = sys.argv[1], sys.argv[2], pathlib.Path(sys.argv[3])
NODES = [f"127.0.0.1:{port}" for port in sys.argv[4:7]]
PIDS = dict(enumerate(map(int, sys.argv[7:10]), 1))
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def get(address, path):
    with HTTP.open(f"http://{address}{path}", timeout=20) as response:
        return response.read().decode()


def souk(*words):
    subprocess.run([SOUK, "--address", ADDRESS, *words], check=True, stdout=subprocess.DEVNULL)


def eventually(what, holds):
    deadline = time.monotonic() + 60
    while not holds():
        assert time.monotonic() < deadline, f"timed out: {what}"
        time.sleep(0.5)
    print("ok -", what, flush=True)


def traffic():
    souk("stock", "adjust", "MUG", "berlin", "+1", "--reason", "receipt")
    souk("rec", "--placement", "similar", "--seed", "MUG")


class Prometheus:
    def __init__(self):
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            self.address = f"127.0.0.1:{probe.getsockname()[1]}"
        config = FOLDER / "prometheus.yaml"
        config.write_text(yaml.safe_dump({
            "global": {"scrape_interval": "1s"},
            "rule_files": [str(MONITORING / "alerts.yaml")],
            "scrape_configs": [{"job_name": "shop", "static_configs": [{"targets": NODES}]}]}))
        with open(FOLDER / "prometheus.log", "w") as log:
            self.process = subprocess.Popen(
                ["prometheus", f"--config.file={config}", f"--web.listen-address={self.address}",
                 f"--storage.tsdb.path={FOLDER / 'node0'}"], stdout=log, stderr=log)

    def ready(self):
        try:
            return len(self.query("souk_ready == 1")) == len(NODES)
        except OSError:
            return False

    def query(self, expression):
        path = "/api/v1/query?" + urllib.parse.urlencode({"query": expression})
        return json.loads(get(self.address, path))["data"]["result"]

    def has_data(self, expression):
        return any(math.isfinite(float(row["value"][1])) for row in self.query(expression))

    def by(self, label, expression):
        return {row["metric"][label]: float(row["value"][1]) for row in self.query(expression)}


def check_documentation():
    page = (TOP / "docs/monitoring.md").read_text()
    tests = yaml.safe_load((MONITORING / "alerts_test.yaml").read_text())["tests"]
    assert set(re.findall(r"^### (Souk\w+)$", page, re.MULTILINE)) == set(RULES)
    assert {test["name"] for test in tests} == set(RULES)
    for name, rule in RULES.items():
        assert rule["annotations"]["runbook"] == f"docs/monitoring.md#{name.lower()}", name
    pages = page + (TOP / "docs/reference.md").read_text()
    for name in re.findall(r"^# TYPE (\S+)", get(NODES[0], "/metrics"), re.MULTILINE):
        assert f"`{name}`" in pages, f"{name} is not documented"
    print("ok - every alert has a test and a runbook entry, and every metric is documented")


def check_names():
    clean, legacy = get(NODES[0], "/metrics"), get(NODES[2], "/metrics")
    subprocess.run(["promtool", "check", "metrics"], input=clean, text=True, check=True)
    assert 'souk_rpc_latency_seconds_bucket{le="60"}' in clean
    assert 'souk_rpc_method_latency_seconds_bucket{method="souk.v1.StockService/Adj' in clean
    assert "_us_bucket" not in clean
    for name in ("rpc_latency", "rpc_method_latency", "log_sync_latency", "recommend_latency"):
        assert f"# TYPE souk_{name}_us histogram" in legacy, name
        assert f"# TYPE souk_{name}_seconds histogram" in legacy, name
    print("ok - promtool finds nothing without legacy names, and the default keeps them")


def check_values(prometheus):
    node = f'{{instance="{NODES[0]}"}}'
    eventually("each shard has one leader", lambda: prometheus.by(
        "shard", "sum by (shard) (souk_shard_leader)") == dict.fromkeys(SHARDS, 1))
    eventually("the SKU shards hold one level", lambda: prometheus.by(
        "table", f"sum by (table) (souk_shard_rows{node})") == {"sku": 1, "customer": 0})
    request = {"request_id": "too-many", "request_time": time.strftime("%FT%TZ", time.gmtime()),
               "lines": [{"sku_id": "MUG", "quantity": 1000}]}
    souk("call", "BatchCreateHolds", json.dumps({"requests": [request]}))
    eventually("a hold that fails within a batch is counted", lambda: prometheus.by(
        "reason", 'souk_rpc_errors_total{method=~".+/BatchCreateHolds"}') == {"INSUFFICIENT_STOCK": 1})
    disk = os.statvfs(FOLDER)
    size = prometheus.by("instance", "souk_disk_size_bytes")[NODES[0]]
    assert size == disk.f_blocks * disk.f_frsize, size
    left = prometheus.by("setting", f"souk_certificate_expiry_timestamp_seconds{node} - time()")
    assert set(left) == {"peer_tls_certificate", "peer_tls_authority"}, left
    assert abs(left["peer_tls_certificate"] - 7 * 86400) < 600, left
    assert set(prometheus.by("setting", RULES["SoukCertificateExpiring"]["expr"])) == {
        "peer_tls_certificate"}
    for name, rule in RULES.items():
        prometheus.query(rule["expr"])
        for metric in re.findall(r"souk_[\w.+]+", rule["expr"]):
            assert prometheus.query(f'{{__name__=~"{metric}"}}'), f"{name}: no {metric}"
    print("ok - disk size, certificate expiry, and every metric that an alert uses")


def check_dashboard(prometheus):
    dashboard = json.loads((MONITORING / "dashboard.json").read_text())
    pending = [target["expr"].replace("$job", "shop").replace("$instance", ".*")
               .replace("$__rate_interval", "1m")
               for panel in dashboard["panels"] for target in panel.get("targets", [])]
    assert pending

    def all_have_data():
        traffic()
        pending[:] = [expression for expression in pending if not prometheus.has_data(expression)]
        return not pending
    try:
        eventually(f"all {len(pending)} queries of the dashboard return data", all_have_data)
    finally:
        print(*pending, sep="\n", end="", file=sys.stderr)


def check_failures(prometheus):
    def matched(alert, label):
        return set(prometheus.by(label, RULES[alert]["expr"]))
    eventually("no availability alert matches a healthy cluster", lambda: not (
        matched("SoukNodeDown", "instance") or matched("SoukShardVoterDown", "shard")
        or matched("SoukShardLeaderless", "shard")))
    os.kill(PIDS[3], signal.SIGKILL)
    eventually("a killed node matches SoukNodeDown and SoukShardVoterDown", lambda: (
        matched("SoukNodeDown", "instance") == {NODES[2]}
        and matched("SoukShardVoterDown", "shard") == SHARDS))
    traffic()
    eventually("its replicas lag", lambda: prometheus.query("souk_shard_lag_entries > 0"))
    os.kill(PIDS[2], signal.SIGKILL)
    eventually("a lost majority matches SoukShardLeaderless and SoukNodeNotReady", lambda: (
        matched("SoukShardLeaderless", "shard") == SHARDS
        and matched("SoukNodeNotReady", "instance") == {NODES[0]}))
    assert not matched("SoukCheckoutFailing", "method") and not matched("SoukClusterDown", "job")

    def holds_fail():
        subprocess.run([SOUK, "--address", ADDRESS, "hold", "create", "MUG:1", "--deadline", "2s"],
                       capture_output=True, check=False)
        return matched("SoukCheckoutFailing", "method") == {"souk.v1.HoldService/CreateHold"}
    eventually("refused holds match SoukCheckoutFailing", holds_fail)
    os.kill(PIDS[1], signal.SIGKILL)
    eventually("losing every node matches SoukClusterDown", lambda: matched("SoukClusterDown", "job") == {"shop"})


def main():
    prometheus = Prometheus()
    try:
        souk("location", "put", "berlin")
        souk("sku", "put", "MUG")
        traffic()
        check_documentation()
        check_names()
        eventually("Prometheus scrapes three ready nodes", prometheus.ready)
        check_values(prometheus)
        check_dashboard(prometheus)
        check_failures(prometheus)
    finally:
        prometheus.process.kill()
        prometheus.process.wait()


main()
