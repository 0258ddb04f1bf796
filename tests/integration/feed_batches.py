# SPDX-License-Identifier: Apache-2.0
"""The cases of feed_batches.sh."""
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

from nodes import frozen, given, lead_all, lines, once, refusal, run

NODES = given()
BATCH = 1000


def begin(node, **options):
    """A new SKU, a checkout of it, and a stream with its name."""
    sku = uuid.uuid4().hex
    node.UpsertSku(sku={"sku_id": sku, "name": sku})
    node.AdjustStock(adjustment={"sku_id": sku, "location_id": "a", "quantity": 1})
    node.CreateHold(lines=lines([sku]))
    stream = node.StreamStockUpdates()
    stream.ask("opened", open={"source_id": sku, **options})
    return sku, stream


def batch(sku, bad=(), first=1):
    return {"first_sequence": first, "updates": [{"sku_id": sku, "location_id": "a", "delta": -10**6 if at in bad else 1}
                                                 for at in range(first, first + BATCH)]}


def fed(sku):
    return NODES[0].GetStockLevel(sku_id=sku, location_id="a").level.on_hand - 1


def failures_of_all_pieces_are_reported():
    bad = [1, 128, 129, 640, 1000]
    for node in NODES:
        sku, stream = begin(node)
        ack = stream.ask("ack", batch=batch(sku, bad))
        assert (ack.applied, ack.duplicates, [each.sequence for each in ack.failures]) == (995, 0, bad), ack
        assert fed(sku) == 995
        stream.outgoing.put(None)


def nothing_is_applied_after_a_stop():
    for node, bad in zip(NODES, (128, 129, 300)):
        sku, stream = begin(node, error_mode="STREAM_ERROR_MODE_STOP")
        assert refusal(stream.ask, wanted="go_away", batch=batch(sku, [bad])) == "FAILED_PRECONDITION"
        assert fed(sku) == bad - 1
        stream = node.StreamStockUpdates()
        assert stream.ask("opened", open={"source_id": sku}).last_sequence == bad - 1
        assert stream.ask("ack", batch=batch(sku, first=bad)).applied == BATCH
        stream.outgoing.put(None)


def a_change_of_leader_loses_and_repeats_nothing():
    sku, stream = begin(NODES[0])
    for number in range(12):
        stream.outgoing.put(stream.request(batch=batch(sku, first=number * BATCH + 1)))
        refusal(NODES[0].TransferLeader, shard_id=1, node_id=1 + number % 3)
        ack = next(each.ack for each in stream.incoming if each.HasField("ack"))
        assert ack.applied + ack.duplicates == BATCH and not ack.failures, ack
        NODES[0].CreateHold(lines=lines([sku]))
    assert fed(sku) == 12 * BATCH
    stream.outgoing.put(None)


def batches_outlast_a_slow_commit():
    """No client resends the refused items of a batch by itself, so the node does."""
    lead_all(NODES[0], 1)
    sku, stream = begin(NODES[0])
    stream.outgoing.put(None)

    def adjust():
        return NODES[0].BatchAdjustStock(requests=[
            dict(once(), adjustment={"sku_id": sku, "location_id": "a", "quantity": 1}) for _ in range(50)])

    with ThreadPoolExecutor() as pool, frozen(*NODES[1:]):
        calls = [pool.submit(adjust) for _ in range(3)]
        time.sleep(1.5)  # more than half of forward_timeout_ms, and less than an election
    assert {each.status.reason for call in calls for each in call.result().results} == {""}
    assert fed(sku) == 150


NODES[0].UpsertLocation(location={"location_id": "a", "name": "a"})
run(failures_of_all_pieces_are_reported)
run(nothing_is_applied_after_a_stop)
run(a_change_of_leader_loses_and_repeats_nothing)
run(batches_outlast_a_slow_commit)
