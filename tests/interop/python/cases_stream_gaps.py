# SPDX-License-Identifier: Apache-2.0
"""Streams whose numbers have gaps, and whose sender chooses the checkpoints."""
from cases_catalog_stream import Catalog, gone, put
from cases_streams import STOP, Stream, delta, ends
from world import same


def send_numbered(stream, sequences, updates, **fields):
    stream.outgoing.put(stream.request(batch=stream.batch(sequences=sequences, updates=updates, **fields)))


def failed(ack):
    return [failure.sequence for failure in ack.failures]


def test_numbers_need_only_grow(world):
    server, source = world.shared, world.name("log")
    sku = server.sku(world.name(), 0)
    stream = Stream(server, source, allow_gaps=True).opened()
    send_numbered(stream, [3, 70, 2**40], [delta(sku, 1), delta(sku, -5), delta(sku, 2)], marks=[7, 8, 9])
    ack = stream.acked(2**40)
    same((ack.applied, failed(ack), ack.failures[0].status.reason), (2, [70], "INSUFFICIENT_STOCK"))
    send_numbered(stream, [70, 2**40, 2**40 + 5], [delta(sku, 100), delta(sku, 100), delta(sku, 4)])
    same(stream.acked(2**40 + 5).duplicates, 2)
    stream.send(2**41 + 1, [])
    same(stream.acked(2**41).applied, 0)
    stream.close()
    opened = Stream(server, source).answer().opened
    same((opened.last_sequence, opened.allow_gaps, opened.mark, opened.marked_sequence), (2**41, False, 9, 2**40))
    same(server.level(sku).on_hand, 7)


def test_a_stream_that_stops_marks_the_update_before_the_gap(world):
    server, source = world.shared, world.name("log")
    sku = server.sku(world.name(), 0)
    stream = Stream(server, source, allow_gaps=True, error_mode=STOP).opened()
    send_numbered(stream, [10, 20, 30], [delta(sku, 1), delta(sku, -5), delta(sku, 2)], marks=[7, 8, 9])
    same(failed(stream.acked(19)), [20])
    ends(stream, "FAILED_PRECONDITION", "INSUFFICIENT_STOCK")
    opened = Stream(server, source).answer().opened
    same((opened.last_sequence, opened.mark, server.level(sku).on_hand), (19, 7, 1))


def test_wrong_numbers_end_the_stream_and_change_nothing(world):
    server = world.shared
    sku = server.sku(world.name(), 0)
    for allowed, sequences, first in [(False, [1, 2], 0), (True, [2, 2], 0), (True, [0, 1], 0), (True, [1], 0),
                                      (True, [1, 2**63], 0), (True, [1, 2], 1), (True, [], 2**64 - 1)]:
        stream = Stream(server, world.name("log"), allow_gaps=allowed).opened()
        send_numbered(stream, sequences, [delta(sku, 1)] * 2, first_sequence=first)
        ends(stream, "INVALID_ARGUMENT", "INVALID")
    same(server.level(sku).on_hand, 0)


def test_failures_are_reported_again_until_a_barrier(world):
    server = world.shared
    sku = server.sku(world.name(), 0)
    for kind, updates in [(Stream, [delta(sku, -1), delta(sku, 1)]), (Catalog, [gone(world.name()), put(world.name())])]:
        source = world.name("log")
        for checkpoints in (False, False, True):
            stream = kind(server, source, allow_gaps=True, manual_checkpoints=True).opened()
            same(stream.last, 0)
            send_numbered(stream, [5, 9], updates)
            same(failed(stream.acked(9)), [5])
            if checkpoints:
                stream.barrier(1)
            stream.close()
        same(kind(server, source).opened().last, 9)
    same(server.level(sku).on_hand, 1)


def test_an_update_id_counts_once_across_sources(world):
    server = world.shared
    sku = server.sku(world.name(), 0)
    for kind, update in [(Stream, delta(sku, 1)), (Catalog, put(world.name()))]:
        for expected in [(3, 1), (2, 2)]:
            stream = kind(server, world.name("log"), allow_gaps=True).opened()
            send_numbered(stream, [1, 2, 3, 4], [update] * 4, update_ids=[7, 0, 7, 0])
            ack = stream.acked(4)
            same((ack.applied, ack.duplicates), expected)
            stream.close()
    same(server.level(sku).on_hand, 5)
