# SPDX-License-Identifier: Apache-2.0
"""Cases of limits.sh. The first node leads; the second follows, with a budget of 256 MiB."""
import concurrent.futures
import itertools
import os
import subprocess
import sys
import time
import urllib.request

import grpc
from nodes import Node, once

leader = Node(sys.argv[1], int(sys.argv[2]))
numbers = itertools.count()


def gauge(name):
    url = f"http://127.0.0.1:{os.environ['SMALL_ADMIN']}/metrics"
    with urllib.request.urlopen(url, timeout=30) as page:
        return next(float(line.split()[1]) for line in page.read().decode().splitlines()
                    if line.startswith(f"souk_{name} "))


def souk(*words):
    return subprocess.run([os.environ["SOUK"], "--address", sys.argv[3], *words],
                          capture_output=True, text=True, timeout=60, check=False)


def reason(call):
    """The reason for which the call fails; None if it succeeds."""
    try:
        call()
    except grpc.RpcError as error:
        return dict(error.trailing_metadata()).get("souk-reason", error.code().name)
    return None


def eventually(what, condition, seconds=60):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f"never: {what}"
        time.sleep(0.1)
    print(f"ok - {what}", flush=True)


def record():
    visitors = itertools.islice(numbers, 1000)
    answer = leader.RecordEvents(timeout=60, events=[
        {"event_id": "e", "visitor_id": f"v{number}", "kind": 1, "sku_id": f"S{number % 50}"}
        for number in visitors])
    assert answer.stored == 1000, answer


def exported(visitor_id):
    return sum(len(part.events) for part in leader.ExportCustomer(visitor_id=visitor_id))


def adjust():
    leader.AdjustStock(adjustment={"sku_id": "S0", "location_id": "main", "quantity": 1})


def request_ids_grow_online():
    leader.UpsertLocation(location={"location_id": "main"})
    leader.UpsertSku(sku={"sku_id": "S0"})
    one = {"sku_id": "S0", "location_id": "main", "quantity": 1}

    def batch_fits():
        return leader.BatchAdjustStock(
            requests=[{**once(), "adjustment": one} for _ in range(1000)]).results[-1].status.code == 0

    assert not all(batch_fits() for _ in range(15))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        batches = [pool.submit(lambda: [batch_fits() for _ in range(2)]) for _ in range(2)]
        while not all(batch.done() for batch in batches):
            assert reason(adjust) is None
    status = souk("status")
    assert status.returncode == 3 and ": REQUEST_MEMORY_FULL: " in status.stdout, status
    assert "must be from 1048576" in souk("limit", "set", "request_id_memory_max_bytes", "5").stderr
    assert "souk limit list" in souk("limit", "set", "colour", "5").stderr
    assert souk("limit", "set", "request_id_memory_max_bytes", "67108864").returncode == 0
    eventually("request id memory is raised without a restart", batch_fits)


def session_limits_change_online():
    now = int(time.time())
    leader.RecordEvents(timeout=60, events=[
        {"event_id": f"e{step}", "visitor_id": f"slow{number}", "kind": 1, "sku_id": f"S{step}",
         "occurred_time": {"seconds": now - 600 * step}} for number in range(200) for step in range(4)])
    eventually("each visitor has one session", lambda: gauge("evidence_sessions") == 200)
    for name, value, sessions in (("session_gap_s", "5m", 800), ("bucket_sessions_max", "1", 64),
                                  ("bucket_sessions_max", "0", 800), ("session_gap_s", "0", 200),
                                  ("session_items_max", "3", 0), ("session_items_max", "4", 200)):
        assert souk("limit", "set", name, value).returncode == 0
        eventually(f"{name} {value} leaves {sessions} sessions on a follower",
                   lambda sessions=sessions: abs(gauge("evidence_sessions") - sessions) <= 8)


def evidence_fits_the_smallest_node():
    for _ in range(600):
        record()
        if gauge("evidence_window_seconds") > 0:
            break
    assert gauge("evidence_window_seconds") > 0
    for _ in range(30):
        record()
    assert gauge("event_id_window_seconds") < 604800
    assert gauge("memory_evidence_bytes") < 0.7 * gauge("memory_budget_bytes")
    assert exported("v0") == exported("v1") == 1
    leader.EraseCustomer(visitor_id="v1")
    assert reason(lambda: exported("v1")) == "NOT_FOUND"
    print("ok - intake goes on within the follower's budget; evicted events export and erase")


def retention_deletes():
    assert leader.ListMovements(sku_id="S0").movements
    for name in ("event_retention_s", "ledger_retention_s"):
        assert souk("limit", "set", name, "2s", "--now").returncode == 0
    eventually("movements past their retention are deleted",
               lambda: not leader.ListMovements(sku_id="S0").movements)
    eventually("events past their retention are deleted",
               lambda: not leader.ListEvents().events and gauge("memory_evidence_bytes") == 0, 300)
    for name in ("event_retention_s", "ledger_retention_s"):
        assert souk("limit", "set", name, "0").returncode == 0
    time.sleep(3)
    adjust()
    assert len(leader.ListMovements(sku_id="S0").movements) == 1
    audit = souk("stock", "audit", "--truncated")
    assert audit.returncode == 0, audit


def record_order(number, version=1, shipped=0, **fields):
    leader.RecordOrder(order={
        "source": "shop", "order_number": number, "version": version, "update_time": {"seconds": int(time.time())},
        "lines": [{"reference": "a", "sku_id": "S0", "quantity": 1, "shipped": shipped}], **fields})


def growth_is_refused_at_the_budget():
    hold, paid = (leader.CreateHold(lines=[{"sku_id": "S0", "quantity": 1}]).hold for _ in range(2))
    record_order("open")
    attributes = [{"name": f"a{place}", "text": "x" * 4000} for place in range(60)]
    wide = []

    def grow():
        wide.append(f"W{len(wide)}")
        leader.UpsertSku(sku={"sku_id": wide[-1], "attributes": attributes})

    assert "MEMORY_FULL" in (reason(grow) for _ in range(3000))
    assert gauge("memory_full") == 1
    status = souk("status")
    assert status.returncode == 3 and ": MEMORY_FULL: " in status.stdout, status
    leader.CommitHold(hold_id=hold.hold_id)
    eventually("an import of orders is refused",
               lambda: reason(lambda: record_order(f"new-{next(numbers)}", shipped=1)) == "MEMORY_FULL", 10)
    record_order("paid", hold_id=paid.hold_id)
    record_order("open", 2, shipped=1)
    adjust()
    print("ok - at a follower's budget growth is refused, and orders go on")
    for sku_id in wide:
        reason(lambda sku_id=sku_id: leader.DeleteSku(sku_id=sku_id))
    eventually("writes resume once memory is freed", lambda: reason(grow) is None)


request_ids_grow_online()
session_limits_change_online()
evidence_fits_the_smallest_node()
retention_deletes()
growth_is_refused_at_the_budget()
