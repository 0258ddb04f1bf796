# SPDX-License-Identifier: Apache-2.0
"""Cases of large_skus.sh."""
import collections
import itertools
import os
import pathlib
import subprocess
import sys
import threading
import time

import grpc
from nodes import given, run, until

(node,) = given()
BUDGET_KIB = 256 << 10
SKUS = [f"HUGE{number}" for number in range(120)]
NEW = {"placement": "new", "stock": {"mode": "STOCK_MODE_NONE"},
       "budget": {"soft": {"seconds": 10}}}
imports = itertools.count(1)


def reason(call, **fields):
    try:
        call(**fields)
    except grpc.RpcError as error:
        return dict(error.trailing_metadata()).get("souk-reason", error.code().name)
    return "OK"


def peak_percent():
    status = pathlib.Path(f"/proc/{node.pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0]) * 100 / BUDGET_KIB


def huge(sku_id, group="g"):
    attributes = [{"name": f"a{place}", "text": "x" * 3900} for place in range(63)]
    return {"sku_id": sku_id, "name": "big", "price": {"currency": "EUR", "units": 5},
            "attributes": [*attributes, {"name": "group", "text": group}]}


def import_skus(skus):
    """Sends messages of 2 MB without waiting, and starts again while the node is overloaded."""
    rows = [{"line": line + 1, "sku": sku} for line, sku in enumerate(skus)]
    import_id, done = f"import-{next(imports)}", 0

    def send():
        nonlocal done
        stream = node.ImportRows()
        try:
            stream.ask("opened", open={"import_id": import_id})
            for first in range(done, len(rows), 8):
                stream.outgoing.put(stream.request(batch={"rows": rows[first:first + 8]}))
            while done < len(rows):
                ack = next(stream.incoming).ack
                assert not ack.failures, ack
                done = ack.through_line
        finally:
            stream.outgoing.put(None)

    while (ended := reason(send)) == "OVERLOADED":
        time.sleep(0.05)
    return ended


def recommended(**fields):
    answer = node.Recommend(**NEW, **fields)
    assert answer.coverage.fraction == 1, answer.coverage
    assert node.ExplainAnswer(answer_id=answer.answer_id).dropped.unanswered == 0
    assert all(item.name == "big" and item.price.units == 5 for item in answer.items)
    return {item.sku_id for item in answer.items}


def recommendations_are_complete():
    assert len(recommended(count=50)) == 50
    assert recommended(count=200, filter="name = big") == set(SKUS)
    ranked = node.RankItems(**NEW, sku_ids=SKUS)
    assert [item.found for item in ranked.items] == [True] * len(SKUS)


def a_quote_has_every_line():
    assert len(node.QuotePrices(lines=[{"sku_id": sku} for sku in SKUS]).prices) == len(SKUS)


def what_reads_attributes_gets_them():
    assert recommended(count=200, filter="attributes.group != g0") == set(SKUS) - set(SKUS[::3])
    assert len(recommended(count=20, diversity={"attribute": "group", "group_items_max": 2})) == 6
    rule = {"name": "no-g1", "items": "attributes.group = g1", "exclude": True}
    node.ApplyMerchandising(spec={"rules": [rule]})
    assert recommended(count=200) == set(SKUS) - set(SKUS[1::3])
    promotion = {"name": "g2", "items": "attributes.group = g2", "percent": "20"}
    node.ApplyMerchandising(spec={"promotions": [promotion]})
    prices = node.QuotePrices(lines=[{"sku_id": sku} for sku in SKUS]).prices
    assert [price.promotion for price in prices] == ["", "", "g2"] * (len(SKUS) // 3)
    node.ApplyMerchandising(spec={})


def imports_end_within_the_budget():
    for batch in range(12):
        ended = import_skus([huge(f"MORE{batch}-{number}") for number in range(120)])
        if ended != "OK":
            break
    print(f"# {ended} in import {batch + 2}, peak {peak_percent():.0f}% of the budget")
    assert ended == "MEMORY_FULL", ended
    assert peak_percent() <= 100 or os.environ.get("SOUK_SANITIZED")


def a_recommendation_without_room_says_so():
    assert reason(node.Recommend, **NEW, count=200, filter="attributes.group:*") == "OVERLOADED"
    until(lambda: reason(node.Recommend, **NEW, count=1) == "OK")  # its last reads have ended
    assert len(recommended(count=50)) == 50


def reads_at_the_budget_stay_within_it():
    ends = []

    def read():
        ends.append(reason(node.ListSkus, page_size=1000))
        ends.append(reason(node.BatchGetSkus, sku_ids=SKUS[:12]))
        ends.append(reason(node.Recommend, **NEW, count=200, filter="attributes.group:*"))

    readers = [threading.Thread(target=read) for _ in range(120)]
    for reader in readers:
        reader.start()
    for reader in readers:
        reader.join()
    print(f"# {dict(collections.Counter(ends))}, peak {peak_percent():.0f}% of the budget")
    assert set(ends) == {"OK", "OVERLOADED"}
    assert peak_percent() <= 100 or os.environ.get("SOUK_SANITIZED")


def the_command_line_names_the_cause():
    path = pathlib.Path(os.environ["FOLDER"], "one.jsonl")
    path.write_text('{"sku_id": "ONE", "name": "one"}\n')
    for batch in range(100):  # the reads may have freed some
        if import_skus([huge(f"LAST{batch}-{number}") for number in range(8)]) != "OK":
            break
    command = [os.environ["SOUK"], "--address", sys.argv[1], "import", "catalog", path]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
        said = process.stderr.readline() + process.stderr.readline()
        process.terminate()
    assert "(MEMORY_FULL)" in said and "--memory-budget-bytes" in said, said
    assert "connection" not in said, said


assert import_skus([huge(sku, f"g{place % 3}") for place, sku in enumerate(SKUS)]) == "OK"
run(recommendations_are_complete)
run(a_quote_has_every_line)
run(what_reads_attributes_gets_them)
run(imports_end_within_the_budget)
run(a_recommendation_without_room_says_so)
run(reads_at_the_budget_stay_within_it)
run(the_command_line_names_the_cause)
