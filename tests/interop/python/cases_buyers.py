# SPDX-License-Identifier: Apache-2.0
"""Orders with a buyer and the timeline, through plain stubs and the command line."""
from cases_cli import souk
from souk.v1 import timeline_pb2, timeline_pb2_grpc
from world import hold_pb2, refused, same, uuid7


def test_an_order_is_listed_traced_and_on_the_timeline(world):
    server, sku, who = world.shared, world.name("sku"), world.name("buyer")
    server.sku(sku, on_hand=5)
    hold = server.create_hold(sku, 2, buyer=hold_pb2.Buyer(customer_id=who)).hold.hold_id
    orders = hold_pb2.ListOrdersRequest(customer_id=who)
    assert not server.hold.ListOrders(orders).orders
    order = server.hold.CommitHold(hold_pb2.CommitHoldRequest(request_id=uuid7(), hold_id=hold)).hold
    same(list(server.hold.ListOrders(orders).orders), [order])
    same(server.hold.BatchGetBuyers(hold_pb2.BatchGetBuyersRequest(hold_ids=[hold])).buyers[0].customer_id, who)
    timeline = timeline_pb2_grpc.TimelineServiceStub(server.channel)
    entries = timeline.ListTimeline(timeline_pb2.ListTimelineRequest(customer_id=who)).entries
    same([each.order for each in entries], [order])
    refused(lambda: server.hold.BatchGetBuyers(hold_pb2.BatchGetBuyersRequest(hold_ids=["x"])),
                   "INVALID_ARGUMENT")


def test_the_command_line_traces_a_lot_and_a_serial_number(world):
    server, sku, lot, guest = world.shared, world.name("sku"), world.name("lot"), world.name("guest")
    server.sku(sku, on_hand=5)
    holds = []
    for buyer in ["--visitor", guest], []:
        holds.append(souk(server, "hold", "create", f"{sku}:2", *buyer)[0]["hold_id"])
        souk(server, "hold", "commit", holds[-1])
        for unit in "ab":
            souk(server, "hold", "fulfil", holds[-1], f"{sku}:1", "--lot", lot, "--serials", holds[-1] + unit)

    def traced(*words):
        rows = souk(server, "hold", "buyers", *words)[0]["buyers"]
        return sorted((holds.index(row["hold_id"]), row.get("visitor_id")) for row in rows)

    assert traced("--lot", lot) == traced("--lot", lot, "--sku", sku) == traced(*holds) == [(0, guest), (1, None)]
    assert traced("--serial", holds[0] + "b") == [(0, guest)] and not traced("--lot", lot + "x")
    for words in [], ["--sku", sku], ["--lot", ""], [holds[0], "--lot", lot]:
        souk(server, "hold", "buyers", *words, code=2)
    for words in ["--customer", "a", "--visitor", "b"], ["--profile", "mia"]:
        souk(server, "hold", "create", sku, *words, code=2)
    assert souk(server, "customer", "orders", guest, "--visitor")[0]["orders"][0]["hold_id"] == holds[0]
    assert souk(server, "events", "record", "purchase", sku, "--visitor", guest, "--hold", holds[0])[0]["duplicates"] == 1
