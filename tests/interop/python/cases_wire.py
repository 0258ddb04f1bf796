# SPDX-License-Identifier: Apache-2.0
"""What no generated client sends."""
import gzip
import re
import resource
import socket

from google.protobuf import message

from cases_values import field, raw
from world import *


def test_case_33_a_message_above_the_limit_is_refused(world):
    server, sku_id = world.shared, world.name()
    server.sku(sku_id, on_hand=1)
    with world.unchanged(sku_id):
        refused(lambda: server.sku(sku_id, name="x" * (5 << 20)), "RESOURCE_EXHAUSTED",
                "TOO_LARGE")
        refused(lambda: server.sku(sku_id, name="x" * (17 << 20)), "RESOURCE_EXHAUSTED")
        refused(lambda: raw(server, "CatalogService/GetSku", b"\0" * (5 << 20)),
                "RESOURCE_EXHAUSTED")


def test_case_36_a_truncated_message_is_refused(world):
    server, sku_id = world.shared, world.name()
    server.sku(sku_id, on_hand=1)
    whole = hold_pb2.CreateHoldRequest(request_id=uuid7(), owner="o", lines=[
        hold_pb2.HoldLine(sku_id=sku_id, location_id="main", quantity=1)]).SerializeToString()
    with world.unchanged(sku_id):
        for size in range(1, len(whole)):
            try:  # cut between two fields, it is another message and a whole one
                hold_pb2.CreateHoldRequest.FromString(whole[:size])
                continue
            except message.DecodeError:
                pass
            refused(lambda: raw(server, "HoldService/CreateHold", whole[:size]),
                    "INVALID_ARGUMENT")
        for payload in (b"\xff" * 100, b"\x0a\xff\xff\xff\xff\x0f", b"\x0b", b"\x00"):
            refused(lambda: raw(server, "HoldService/CreateHold", payload), "INVALID_ARGUMENT")


def test_case_35_deep_nesting_is_refused(world):
    shells, inside = [], 0
    for _ in range(100000):
        size, varint = inside, b""
        while True:
            byte, size = size & 0x7f, size >> 7
            varint += bytes([byte | (0x80 if size else 0)])
            if not size:
                break
        shells.append(b"\x1a" + varint)
        inside += 1 + len(varint)
    payload = b"".join(reversed(shells))
    with world.unchanged():
        refused(lambda: raw(world.shared, "CatalogService/UpsertSku", payload),
                "INVALID_ARGUMENT")


def test_gzip_is_accepted_in_every_kind_of_call(world):
    server, sku_id = world.shared, world.name()
    server.sku(sku_id, on_hand=1)
    options = dict(timeout=CALL_SECONDS, compression=grpc.Compression.Gzip)
    stock = stock_pb2_grpc.StockServiceStub(server.channel)
    # gRPC compresses only what shrinks. Unknown field 1000 fills the request up to the limit.
    request = stock_pb2.GetStockLevelRequest(sku_id=sku_id, location_id="main").SerializeToString()
    get = server.channel.unary_unary("/souk.v1.StockService/GetStockLevel")

    def padded(size):
        filler = size - len(request) - 6
        length = bytes(filler >> shift & 127 | (128 if shift < 21 else 0) for shift in range(0, 28, 7))
        return request + b"\xc2\x3e" + length + os.urandom(100_000) + bytes(filler - 100_000)

    assert sku_id.encode() in get(padded(4 << 20), **options)
    refused(lambda: get(padded((4 << 20) + 1), **options), "RESOURCE_EXHAUSTED", "TOO_LARGE")
    watch = stock.WatchStock(stock_pb2.WatchStockRequest(sku_ids=[sku_id, *(f"absent-{n}" for n in range(99))]),
                             **options)
    assert any(each.snapshot.levels for each in watch)
    watch.cancel()
    updates = [dict(sku_id=sku_id, location_id="main", delta=1)] * 1000
    requests = [dict(open=dict(source_id=sku_id)), dict(batch=dict(first_sequence=1, updates=updates))]
    list(stock.StreamStockUpdates((stock_pb2.StreamStockUpdatesRequest(**each) for each in requests), **options))
    same(server.level(sku_id).on_hand, 1001)


def test_case_34_a_message_that_would_swell_is_not_unpacked(world):
    bomb, small = gzip.compress(bytes(48 << 20)), gzip.compress(b"\x0a\x01a")
    invalid = b"not one valid gzip member"
    with world.server() as server:
        def peak_kb():
            with open(f"/proc/{server.process.pid}/status") as status:
                return int(next(line for line in status if line.startswith("VmHWM")).split()[1])

        before = peak_kb()
        for method in (b"CatalogService/GetSku", b"StockService/WatchStock", b"EventService/StreamEvents"):
            for payload, wanted in ((bomb, b"a message of 50331648 bytes"),
                                    (bomb[:-4] + (1000).to_bytes(4, "little"), invalid),
                                    (small[:-4] + (1000).to_bytes(4, "little"), invalid),
                                    (small[:-8] + bytes(4) + small[-4:], invalid),  # the checksum
                                    (small + small, invalid), (b"\1", invalid), (b"", invalid)):
                assert wanted in gzip_call(server, method, payload), (method, payload[-20:])
        assert peak_kb() - before < 24 << 10, "a bomb was inflated"
        assert b"NOT_FOUND" in gzip_call(server, b"CatalogService/GetSku", small)


def gzip_call(server, method, payload):
    """The bytes that come back, up to an error's reason, for a message that is marked as gzip."""
    headers = b"".join(header(*pair) for pair in (
        (b":method", b"POST"), (b":scheme", b"http"), (b":authority", b"souk"),
        (b":path", b"/souk.v1." + method), (b"te", b"trailers"),
        (b"content-type", b"application/grpc"), (b"grpc-encoding", b"gzip")))
    data = b"\1" + len(payload).to_bytes(4, "big") + payload
    assert len(data) < 65535, "it must fit HTTP/2's first window"
    with socket.create_connection(("127.0.0.1", server.ports["client"]), timeout=CALL_SECONDS) as peer:
        peer.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"") + frame(1, 4, 1, headers) +
                     b"".join(frame(0, 0, 1, data[at:at + 16384]) for at in range(0, len(data), 16384)) +
                     frame(0, 1, 1, b""))
        answer = b""
        while not re.search(rb"souk-reason.[A-Z_]{7}", answer, re.DOTALL) and (part := peer.recv(4096)):
            answer += part
        return answer


def header(name, value):
    """A literal header without indexing (RFC 7541, 6.2.2), without Huffman code."""
    return b"\0" + b"".join(bytes([len(text)]) + text for text in (name, value))


def frame(kind, flags, stream, payload):
    return (len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big")
            + payload)


def test_case_40_a_binary_header_that_is_no_base64_costs_its_own_connection_only(world):
    server, sku_id = world.shared, world.name()
    server.sku(sku_id, on_hand=1)
    payload = stock_pb2.GetStockLevelRequest(sku_id=sku_id, location_id="main").SerializeToString()

    def ask(token):
        """The bytes that come back for a call with this header."""
        headers = b"".join(header(*pair) for pair in (
            (b":method", b"POST"), (b":scheme", b"http"), (b":authority", b"souk"),
            (b":path", b"/souk.v1.StockService/GetStockLevel"), (b"te", b"trailers"),
            (b"content-type", b"application/grpc"), (b"souk-session-bin", token)))
        with socket.create_connection(("127.0.0.1", server.ports["client"]),
                                      timeout=CALL_SECONDS) as peer:
            peer.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"") +
                         frame(1, 4, 1, headers) +
                         frame(0, 1, 1, b"\0" + len(payload).to_bytes(4, "big") + payload))
            answer = b""
            peer.settimeout(1)
            try:
                while part := peer.recv(4096):
                    answer += part
            except (ConnectionResetError, TimeoutError):
                pass
            return answer

    assert sku_id.encode() in ask(b""), "the same call with a good header is served"
    for token in (b"!!!!", b"a?b=", b"\xff\xfe"):
        assert sku_id.encode() not in ask(token), token
        same(server.level(sku_id).on_hand, 1)


def test_case_41_ten_thousand_connections_that_say_nothing_and_leave_do_no_harm(world):
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    count = 10000 if most == resource.RLIM_INFINITY else min(10000, most - 500)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with world.server() as server:
        def files():
            return len(os.listdir(f"/proc/{server.process.pid}/fd"))

        server.location_id("main")
        sku_id, before = server.sku("a", 5), files()
        crowd = [socket.create_connection(("127.0.0.1", server.ports["client"]),
                                          timeout=CALL_SECONDS) for _ in range(count)]
        # The server's settings show that it has accepted a connection. It drops a silent one after 10 s.
        for peer in crowd:
            assert peer.recv(1), "a connection was closed without the server's settings"
        same(server.level(sku_id).on_hand, 5)
        for peer in crowd:
            peer.close()
        server.channel.close()
        server.connect()
        same(server.level(sku_id).on_hand, 5)
        deadline = time.monotonic() + CALL_SECONDS
        while files() > before + 10:
            assert time.monotonic() < deadline, f"{files()} files are open still"
            time.sleep(0.05)


def test_an_unknown_method_is_unimplemented(world):
    for method in ("CatalogService/NoSuch", "NoSuchService/Get"):
        refused(lambda: raw(world.shared, method, b"", timeout=5), "UNIMPLEMENTED")


def test_bytes_that_are_no_http2_close_their_own_connection_only(world):
    port = world.shared.ports["client"]
    for junk in (b"GET / HTTP/1.1\r\n\r\n", b"\0" * 100,
                 b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + b"\xff" * 100):
        with socket.create_connection(("127.0.0.1", port), timeout=CALL_SECONDS) as peer:
            peer.sendall(junk)
            peer.shutdown(socket.SHUT_WR)
            while True:
                try:
                    if not peer.recv(4096):
                        break
                except ConnectionResetError:
                    break
        world.must_be_alive()


def test_a_call_without_a_deadline_is_answered(world):
    server, sku_id = world.shared, world.name()
    server.sku(sku_id, on_hand=1)
    same(server.stock.GetStockLevel(stock_pb2.GetStockLevelRequest(
        sku_id=sku_id, location_id="main")).level.on_hand, 1)


def test_a_stream_that_is_cancelled_leaves_the_server_well(world):
    server = world.shared
    for _ in range(20):
        def messages():
            while True:
                yield event_pb2.StreamEventsRequest(events=[event_pb2.Event(
                    event_id=uuid7(), visitor_id="v", kind=event_pb2.EVENT_KIND_SEARCH)])
        call = server.event.StreamEvents(messages())
        next(call)
        call.cancel()
        world.must_be_alive()


def test_a_stream_that_is_never_read_is_bounded(world):
    server = world.shared
    sent = []

    def messages():
        for number in range(2000):
            sent.append(number)
            yield event_pb2.StreamEventsRequest(events=[event_pb2.Event(
                event_id="", visitor_id="v", kind=event_pb2.EVENT_KIND_SEARCH)] * 100)

    call = server.event.StreamEvents(messages(), timeout=3)
    try:
        call.result()
    except grpc.RpcError:
        pass
    except (AttributeError, TypeError):
        call.cancel()
    with open(f"/proc/{server.process.pid}/statm") as statm:
        resident_mib = int(statm.read().split()[1]) * 4096 >> 20
    assert resident_mib < 1024, f"{resident_mib} MiB after {len(sent)} messages"


def test_an_invalid_message_ends_its_stream_with_the_reason(world):
    server = world.shared
    call = server.event.StreamEvents(iter([event_pb2.StreamEventsRequest()]),
                                     timeout=CALL_SECONDS)
    refused(lambda: list(call), "INVALID_ARGUMENT", "INVALID", "events")
    assert field and raw


def test_a_submessage_in_two_parts_is_merged(world):
    server, sku_id = world.shared, world.name()
    request = catalog_pb2.UpsertSkuRequest
    parts = [request(request_id=uuid7(), sku={"sku_id": sku_id, "price": {"currency": "EUR", "units": 999}}),
             request(sku={"price": {"nanos": 500000000}})]
    raw(server, "CatalogService/UpsertSku", b"".join(part.SerializeToString() for part in parts))
    price = server.catalog.GetSku(catalog_pb2.GetSkuRequest(sku_id=sku_id)).sku.price
    same((price.currency, price.units, price.nanos), ("EUR", 999, 500000000))
