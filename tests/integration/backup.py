# SPDX-License-Identifier: Apache-2.0
"""The cases of backup.sh. SOUK_STEP names one; what they share lies in SOUK_FOLDER."""
import json
import os
import pathlib
import subprocess
import threading

from nodes import SKUS, given, lines, once, purchases, refusal, run, until

NODES = given()
NODE = NODES[0]
FOLDER = pathlib.Path(os.environ["SOUK_FOLDER"])
STATE = FOLDER / "acknowledged.json"
STOCK = 1_000_000


def hold(node, number):
    """A hold over all shards; returns what repeats its request, and its id."""
    request = dict(once(), owner=f"cart-{number}", lines=lines(SKUS))
    return request, node.CreateHold(**request).hold.hold_id


def open_stream(node):
    stream = node.StreamStockUpdates()
    return stream, stream.ask("opened", open={"source_id": "erp", "source_epoch": 1})


def send(stream, sequence):
    update = {"sku_id": SKUS[sequence % len(SKUS)], "location_id": "b", "delta": 1}
    stream.ask("ack", batch={"first_sequence": sequence, "updates": [update]})


def a_backup_is_taken_under_holds_and_a_stream():
    NODE.UpsertLocation(location={"location_id": "a"})
    NODE.UpsertLocation(location={"location_id": "b"})
    for sku in SKUS:
        NODE.UpsertSku(sku={"sku_id": sku, "name": sku})
        NODE.SetStock(sku_id=sku, location_id="a", on_hand=STOCK)
    NODE.UpsertCustomer(customer={"customer_id": "ada", "consent": {"evidence_withdrawn": True}})
    NODE.RecordEvents(events=purchases("bob", SKUS[:3]))
    token = NODE.token
    holds, sequences, stop = [], [], threading.Event()

    def keep_holding(node):
        while not stop.is_set():
            holds.append(hold(node, len(holds)))

    def keep_streaming():
        stream, _ = open_stream(NODES[2])
        while not stop.is_set():
            send(stream, len(sequences) + 1)
            sequences.append(len(sequences) + 1)

    threads = [threading.Thread(target=keep_holding, args=[node]) for node in NODES]
    threads.append(threading.Thread(target=keep_streaming))
    for thread in threads:
        thread.start()
    try:
        until(lambda: len(holds) > 20 and len(sequences) > 20)
        state = {"holds": list(holds), "sequence": len(sequences), "token": token.hex()}
        subprocess.run([os.environ["SOUK_BIN"] + "/souk", "backup", "create", FOLDER / "backup"],
                       check=True, stdout=subprocess.DEVNULL)
        assert all(thread.is_alive() for thread in threads), "a call failed during the backup"
    finally:
        stop.set()
        for thread in threads:
            thread.join()
    STATE.write_text(json.dumps({**state, "sent": len(sequences)}))


def level(sku, location):
    return NODE.GetStockLevel(sku_id=sku, location_id=location).level


def check_acknowledged():
    state = json.loads(STATE.read_text())
    # Holds that were being decided at the cut end whole or not at all.
    until(lambda: len({level(sku, "a").held for sku in SKUS}) == 1)
    held = level(SKUS[0], "a").held
    assert held >= len(state["holds"])
    for request, hold_id in state["holds"]:
        assert len(NODE.GetHold(hold_id=hold_id).hold.lines) == len(SKUS)
        assert NODE.CreateHold(**request).hold.hold_id == hold_id
    assert level(SKUS[0], "a").held == held, "a repeated request took effect again"
    assert sum(level(sku, "b").on_hand for sku in SKUS) >= state["sequence"]
    stream, opened = open_stream(NODE)
    for sequence in range(opened.last_sequence + 1, state["sent"] + 1):
        send(stream, sequence)
    assert sum(level(sku, "b").on_hand for sku in SKUS) == state["sent"], "lost or doubled"
    assert NODE.GetCustomer(customer_id="ada").customer.consent.evidence_withdrawn
    bought = NODE.Recommend(placement="buy-again", customer_id="bob", count=3).items
    assert {item.sku_id for item in bought} == set(SKUS[:3])
    old_token = {"session_token": bytes.fromhex(state["token"])}
    assert refusal(NODE.GetStockLevel, sku_id="S0", location_id="a", read=old_token) == "INVALID_ARGUMENT"
    hold(NODE, "new")


def a_restored_cluster_has_every_write_acknowledged_before_the_backup():
    check_acknowledged()


def sell():
    state = json.loads(STATE.read_text())
    state["holds"] += [hold(NODE, f"late-{number}") for number in range(10)]
    STATE.write_text(json.dumps(state))


def a_recovered_cluster_has_every_acknowledged_write():
    check_acknowledged()


if os.environ["SOUK_STEP"] == "sell":
    sell()
else:
    run({"backup": a_backup_is_taken_under_holds_and_a_stream,
         "restored": a_restored_cluster_has_every_write_acknowledged_before_the_backup,
         "recovered": a_recovered_cluster_has_every_acknowledged_write}[os.environ["SOUK_STEP"]])
