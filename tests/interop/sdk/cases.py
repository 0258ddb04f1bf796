# SPDX-License-Identifier: Apache-2.0
"""The conformance cases, which every client package must pass. Each has a new driver and proxy."""
import contextlib
import itertools
import socket
import subprocess
import threading
import time
import uuid

import fixture
from grpc import StatusCode
from souk.v1 import stock_pb2

CASES = []
UNLIMITED = -1


def case(function):
    CASES.append(function)
    return function


def only(*languages):
    """For a case that cannot arise in the other languages."""
    def mark(function):
        function.languages = languages
        return function
    return mark


def adjustment(sku, quantity=1):
    return {"adjustment": {"skuId": sku, "locationId": "berlin", "quantity": quantity}}


def deltas(skus, count):
    return [{"skuId": sku, "locationId": "berlin", "delta": 1}
            for sku in itertools.islice(itertools.cycle(skus), count)]


def failed_items(error):
    return [(each["index"], each["reason"]) for each in error["failures"]]


# --- Faults of the proxy ---

def refuse(code, reason, pushback_ms=0):
    def fault(_, context):
        pushback = [("grpc-retry-pushback-ms", str(pushback_ms))] if pushback_ms else []
        context.set_trailing_metadata([("souk-reason", reason), *pushback])
        yield context.abort(code, "injected")
    return fault


def cut(passed, dropped=0, wait_s=0):
    """Passes some responses and swallows the next ones; then the connection is lost."""
    def fault(responses, context):
        yield from itertools.islice(responses, passed)
        list(itertools.islice(responses, dropped))
        time.sleep(wait_s)
        context.abort(StatusCode.UNAVAILABLE, "the connection was lost")
    return fault


def hang(_, context):
    ended = threading.Event()
    context.add_callback(ended.set)
    ended.wait(fixture.WAIT_S)
    yield from ()


# --- Unary calls ---

@case
def an_interceptor_sees_every_attempt(client, _, proxy):
    client.connect(proxy.address, marked=True)
    proxy.faults = [cut(0)]
    assert client.failure("GetSku", skuId="unknown")["reason"] == "NOT_FOUND"
    assert [each.get("marked") for each in proxy.calls] == ["yes", "yes"]


@case
def calls_beyond_the_limit_wait_and_are_not_sent(client, _, proxy):
    client.connect(proxy.address, max_calls=1)
    released = threading.Event()
    proxy.faults = [lambda responses, _: released.wait(fixture.WAIT_S) and responses]
    client.do("start", after_ms=60_000)
    fixture.until("the first call", lambda: proxy.calls)
    error = client.error("call", method="AdjustStock", request=adjustment("MUG"), timeout_ms=200)
    assert (error["reason"], error["outcome_unknown"], len(proxy.calls)) == ("TIMED_OUT", False, 1)
    client.begin("call", method="GetSku", request={"skuId": "MUG"})
    released.set()
    assert client.result()["sku"]["skuId"] == "MUG"


@case
def a_lost_response_is_retried_with_the_same_key(client, cluster, proxy):
    [sku] = cluster.skus("lost")
    client.connect(proxy.address)
    proxy.faults = [cut(0, 1)] * 2
    assert client.call("AdjustStock", **adjustment(sku))["level"]["onHand"] == "1"
    proxy.faults = [cut(0, 1)]
    client.call("BatchAdjustStock", requests=[adjustment(sku, 10), adjustment(sku, 100)])
    proxy.faults = [cut(0, 1)]
    viewed = {"visitorId": "lost", "kind": "EVENT_KIND_VIEW", "skuId": sku}
    assert client.call("RecordEvents", events=[viewed, viewed]).get("duplicates") == 2
    assert len(proxy.calls) == 7 and cluster.on_hand(sku) == 111


@case
def a_recorded_order_is_retried_without_a_key(client, cluster, proxy):
    [sku] = cluster.skus("recorded")
    client.connect(proxy.address)
    client.call("AdjustStock", **adjustment(sku, 5))
    number = {"source": "till", "orderNumber": "1"}
    line = {"skuId": sku, "quantity": 3, "shipped": 1, "total": {"currency": "EUR", "units": 30}}
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    proxy.faults = [cut(0, 1)]
    response = client.call("RecordOrder", order=number | {"version": 1, "updateTime": now, "lines": [line]})
    assert response["outcome"] == "RECORD_OUTCOME_IGNORED" and cluster.on_hand(sku) == 4, response
    hold_id = client.call("GetOrder", **number)["order"]["holdId"]
    assert client.call("PreviewRefund", holdId=hold_id)["refund"] == {"currency": "EUR", "units": "20"}


@case
def a_reused_request_gets_a_new_key_unless_it_has_one(client, cluster, _):
    [sku] = cluster.skus("reused")
    client.connect(cluster.addresses)
    client.do("call", method="AdjustStock", request=adjustment(sku), twice=True)
    client.do("call", method="BatchAdjustStock", request={"requests": [adjustment(sku, 10)]}, twice=True)
    key = {"requestId": "mine", "requestTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
    client.do("call", method="AdjustStock", request=adjustment(sku, 100) | key, twice=True)
    assert cluster.on_hand(sku) == 122
    assert client.failure("GetOutcome", skuId=sku)["code"] == 3  # its request_id is no key


@case
def an_unknown_outcome_returns_the_request_to_resend(client, cluster, proxy):
    [sku] = cluster.skus("unknown")
    client.connect(proxy.address)
    client.call("GetSku", skuId=sku)
    proxy.faults = [cut(0, 1), refuse(StatusCode.UNAVAILABLE, "QUORUM_LOST"), hang]
    started = time.monotonic()
    error = client.error("call", method="AdjustStock", request=adjustment(sku), timeout_ms=2000)
    assert time.monotonic() - started > 1.9
    # Every attempt carries the call's deadline, which gRPC rounds up.
    assert all(call["timeout_s"] < 2.1 for call in proxy.calls[1:]), proxy.calls
    assert (error["reason"], error["outcome_unknown"]) == ("QUORUM_LOST", True), error
    assert uuid.UUID(error["request"]["requestId"]).version == 7
    client.call("AdjustStock", **error["request"])
    assert cluster.on_hand(sku) == 1
    proxy.faults = [hang]
    error = client.error("call", method="GetSku", request={"skuId": sku}, timeout_ms=300)
    assert (error["reason"], error["outcome_unknown"]) == ("TIMED_OUT", False), error


@case
def errors_have_a_reason_and_details_and_are_not_retried(client, cluster, proxy):
    [sku] = cluster.skus("short")
    client.connect(proxy.address)
    error = client.failure("CreateHold", lines=[{"skuId": sku, "quantity": 9}])
    assert (error["reason"], error["code"], error["outcome_unknown"]) == ("INSUFFICIENT_STOCK", 9, False)
    assert error["typed"] and error["metadata"]["lines[0].requested"] == "9"
    assert list(client.failure("CreateHold", lines=[{"skuId": sku}])["violations"]) == ["lines[0].quantity"]
    proxy.faults = [refuse(StatusCode.ABORTED, "ETAG_MISMATCH"), refuse(StatusCode.RESOURCE_EXHAUSTED, "TOO_LARGE", -1),
                    refuse(StatusCode.FAILED_PRECONDITION, "OF_A_NEWER_SERVER")]
    for reason in ("ETAG_MISMATCH", "TOO_LARGE", "OF_A_NEWER_SERVER"):
        error = client.failure("GetSku", skuId=sku)
        assert (error["reason"], error["typed"]) == (reason, False)
    assert len(proxy.calls) == 5


@case
def retries_obey_pushback_and_give_up_on_refusals(client, _, proxy):
    client.connect(proxy.address)
    proxy.faults = [refuse(StatusCode.RESOURCE_EXHAUSTED, "OVERLOADED", 700), refuse(StatusCode.ABORTED, "STOCK_CONTENDED"),
                    refuse(StatusCode.UNAVAILABLE, "OF_A_NEWER_SERVER")]
    client.call("GetSku", skuId="MUG")
    assert len(proxy.calls) == 4 and proxy.calls[1]["time"] - proxy.calls[0]["time"] >= 0.7
    proxy.faults = [refuse(StatusCode.RESOURCE_EXHAUSTED, "OVERLOADED", 60_000)]
    error = client.failure("AdjustStock", **adjustment("MUG"))
    assert (error["reason"], error["outcome_unknown"], len(proxy.calls)) == ("OVERLOADED", False, 5)
    proxy.faults = [refuse(StatusCode.RESOURCE_EXHAUSTED, "QUOTA")] * 10
    assert client.failure("GetSku", skuId="MUG")["reason"] == "QUOTA" and len(proxy.faults) == 4


@case
def failed_items_fail_the_call(client, cluster, proxy):
    [sku] = cluster.skus("items")
    client.connect(proxy.address)
    error = client.failure("BatchAdjustStock", requests=[adjustment(sku), adjustment("none"), adjustment(sku, -5)])
    assert error["reason"] == "ITEMS_FAILED" and not error["outcome_unknown"]
    assert failed_items(error) == [(1, "NOT_FOUND"), (2, "INSUFFICIENT_STOCK")]
    assert error["response"]["results"][0]["level"]["onHand"] == "1"
    viewed = {"visitorId": "items", "kind": "EVENT_KIND_VIEW"}
    error = client.failure("RecordEvents", events=[viewed | {"skuId": sku}, viewed])
    assert failed_items(error) == [(1, "INVALID")] and error["response"]["stored"] == 1
    assert not client.call("CheckAvailability", lines=[{"skuId": sku, "quantity": 9}]).get("allAvailable")

    def one_item_lost(responses, _):
        response = stock_pb2.BatchAdjustStockResponse.FromString(next(responses))
        response.results[1].status.code, response.results[1].status.reason = 14, "QUORUM_LOST"
        yield response.SerializeToString()

    proxy.faults = [one_item_lost]
    client.call("BatchAdjustStock", requests=[adjustment(sku), adjustment(sku)])
    assert len(proxy.calls) == 5 and cluster.on_hand(sku) == 3


@case
def paging_reads_every_page_through_faults(client, cluster, proxy):
    skus = cluster.skus("paged", 7)
    client.connect(proxy.address)
    proxy.faults = [lambda responses, _: responses, cut(0, 1)]
    listed = [sku["skuId"] for sku in client.do("all", method="ListSkus", request={"pageSize": 2})]
    assert sorted(sku for sku in listed if sku.startswith("paged")) == skus and len(proxy.calls) > 4
    assert client.error("all", method="ListSkus", request={"pageToken": "x"})["reason"] == "BAD_TOKEN"


@case
def calls_are_spread_and_avoid_a_node_that_fails(client, cluster, proxy):
    with socket.socket() as down:  # bound but not listening, so it refuses connections
        down.bind(("127.0.0.1", 0))
        refusing = f"127.0.0.1:{down.getsockname()[1]}"
        client.connect(f"{refusing}, {proxy.address},{cluster.nodes[1].address}")
        for _ in range(10):
            client.call("GetSku", skuId="MUG")
        assert 4 <= len(proxy.calls) <= 6
        proxy.faults = [refuse(StatusCode.UNAVAILABLE, "DRAINING")] * 10
        for _ in range(10):
            client.call("GetSku", skuId="MUG")
        assert len(proxy.faults) == 9
        client.connect(refusing, timeout_ms=1000)
        assert client.failure("GetSku", skuId="MUG")["code"] in (4, 14)


@case
def closing_the_client_cancels_calls_and_watches(client, _, proxy):
    for op, method in (("call", "GetSku"), ("watch", "WatchStock")):
        client.connect(proxy.address, timeout_ms=80_000, stall_ms=80_000)
        proxy.faults = [hang]
        client.do("close", after_ms=1000)
        started = time.monotonic()
        if op == "watch":
            client.do(op, method=method, request={})
        assert client.error("next" if op == "watch" else op, method=method, request={})["reason"] == "CANCELLED"
        assert client.failure("GetSku", skuId="MUG")["reason"] == "CANCELLED" and time.monotonic() - started < 30


# --- Credentials ---

@case
def an_api_key_is_sent_but_in_plain_text_only_to_loopback(client, _, proxy):
    for address in (proxy.address, f"localhost:{proxy.port}"):
        client.connect(address, api_key="souk_secret")
        client.call("GetSku", skuId="MUG")
    client.do("watch", method="WatchStock", request={"skuIds": ["MUG"]})
    client.do("next")
    assert [each["authorization"] for each in proxy.calls] == ["Bearer souk_secret"] * 3
    # 0.0.0.0 is no loopback address, but could only reach this test's proxy.
    for addresses, key, complaint in ((f"{proxy.address},0.0.0.0:{proxy.port}", "souk_secret", "needs TLS"),
                                      (f"dns:///{proxy.address}", "souk_secret", "not host:port"),
                                      (proxy.address, "secret", "begin with souk_"),
                                      ("", "", "not host:port"), (proxy.address, "souk_secret\n", "printable")):
        client.begin("connect", addresses=addresses, api_key=key)
        message = client.reply()["invalid"]
        assert complaint in message and "secret" not in message, message
    client.connect(proxy.address)
    client.call("GetSku", skuId="MUG")
    assert len(proxy.calls) == 4 and "authorization" not in proxy.calls[3]


@case
def an_api_key_has_its_role_until_it_is_revoked(client, cluster, _):
    client.connect(cluster.addresses)
    created = client.call("CreateKey", key={"role": "storefront", "name": "shop"})
    client.connect(cluster.addresses, api_key=created["secret"])
    client.call("GetSku", skuId="MUG")
    assert client.failure("ListCustomers")["reason"] == "PERMISSION_DENIED"
    assert client.error("open", method="StreamStockUpdates", request={"sourceId": "key"})["reason"] == "PERMISSION_DENIED"
    cluster.call("RevokeKey", key_id=created["key"]["keyId"])
    assert client.failure("GetSku", skuId="MUG")["reason"] == "UNAUTHENTICATED"


@case
def tls_verifies_the_node_and_presents_a_certificate(client, cluster, proxy):
    certs, other = cluster.directory / "certs", cluster.directory / "other"
    for words in (["authority", certs], ["authority", other], ["node", certs, "node", "--host", "127.0.0.1"],
                  ["client", certs, "shop", "--role", "storefront"]):
        subprocess.run([cluster.bin / "souk", "cert", *words], capture_output=True, check=True)
    node = fixture.Node(cluster.bin, cluster.directory / "secured", f"--tls-certificate={certs}/node.pem",
                        f"--tls-key={certs}/node.key", f"--tls-client-authority={certs}/authority.pem", host="127.0.0.1")
    try:
        trusted = {"authority": f"{certs}/authority.pem"}
        identity = {"certificate": f"{certs}/shop.pem", "key": f"{certs}/shop.key"}
        client.connect(node.address, **trusted, **identity)
        client.call("ListLocations")
        assert client.failure("ListCustomers")["reason"] == "PERMISSION_DENIED"
        for options in (trusted, identity | {"authority": f"{other}/authority.pem"}):
            client.connect(node.address, timeout_ms=1000, **options)
            assert client.failure("ListLocations")["reason"] in ("UNREACHABLE", "TIMED_OUT", "UNAUTHENTICATED")
        client.connect(f"0.0.0.0:{proxy.port}", api_key="souk_secret", **trusted)  # with TLS, any address will do
    finally:
        node.kill()


# --- Streams ---

@case
def a_sender_resumes_after_lost_acks_and_reports_failures(client, cluster, proxy):
    skus = cluster.skus("sent", 4)
    updates = deltas(skus, 3001)
    updates[2000:2000] = deltas(["none"], 1)
    client.connect(proxy.address)
    proxy.faults = [refuse(StatusCode.UNAVAILABLE, "DRAINING")]
    assert client.do("open", method="StreamStockUpdates", request={"sourceId": "sent"}) == 0
    assert client.do("send", updates=updates[:1])["applied"] == 1
    error = client.error("send", updates=updates[1:])
    assert error["reason"] == "ITEMS_FAILED" and failed_items(error) == [(1999, "NOT_FOUND")]
    assert client.do("send", updates=[])["position"] == 3002
    proxy.faults = [cut(1, 1), cut(2), cut(0, 1)]
    assert client.do("open", method="StreamStockUpdates", request={"sourceId": "sent"}) == 3002
    result = client.do("send", updates=deltas(skus, 8000))
    assert result["applied"] + result["duplicates"] + result["unverified"] == 8000, result
    assert result["position"] == 11002 and not proxy.faults
    assert sum(map(cluster.on_hand, skus)) == 11001


@case
def a_lost_ack_hides_no_failure_or_below_level_3_is_counted(client, _, proxy):
    ack_lost = cut(1, 1, wait_s=3)  # by itself, the server checkpoints within a second
    client.connect(proxy.address)
    proxy.faults = [ack_lost]
    client.do("open", method="StreamStockUpdates", request={"sourceId": "verified"})
    assert failed_items(client.error("send", updates=deltas(["none"], 2))) == [(0, "NOT_FOUND"), (1, "NOT_FOUND")]
    proxy.faults = [refuse(StatusCode.FAILED_PRECONDITION, "UPGRADE_PENDING"), ack_lost]
    client.do("open", method="StreamStockUpdates", request={"sourceId": "unverified"})
    result = client.do("send", updates=deltas(["none"], 3))
    assert (result["unverified"], result["applied"], result["position"]) == (3, 0, 3), result


@case
def a_sender_stays_failed_after_a_fatal_error(client, cluster, proxy):
    [sku] = cluster.skus("stopped")
    client.connect(cluster.addresses)
    assert client.error("open", method="StreamStockUpdates", request={})["reason"] == "INVALID"
    client.do("open", method="StreamStockUpdates", request={"sourceId": "stop", "errorMode": "STREAM_ERROR_MODE_STOP"})
    error = client.error("send", updates=deltas([sku, "none", sku], 3))
    assert error["reason"] == "NOT_FOUND" and failed_items(error) == [(1, "NOT_FOUND")], error
    assert client.error("send", updates=deltas([sku], 1))["reason"] == "NOT_FOUND"
    client.connect(proxy.address, outage_ms=500)
    proxy.faults = [cut(1)] + [refuse(StatusCode.UNAVAILABLE, "QUORUM_LOST")] * 100
    client.do("open", method="StreamStockUpdates", request={"sourceId": "outage"})
    error = client.error("send", updates=deltas(["none"], 1))
    assert (error["reason"], error["outcome_unknown"]) == ("QUORUM_LOST", True), error
    assert cluster.on_hand(sku) == 1


@case
def threads_can_share_a_sender(client, cluster, _):
    [sku] = cluster.skus("shared")
    client.connect(cluster.addresses)
    client.do("open", method="StreamStockUpdates", request={"sourceId": "shared"})
    assert client.do("send_together", updates=deltas([sku], 10), threads=8) == [10] * 8
    assert client.do("send", updates=[])["position"] == cluster.on_hand(sku) == 80


@case
def closing_a_sender_ends_its_send(client, _, proxy):
    def opens_and_hangs(responses, context):
        yield next(responses)
        yield from hang(responses, context)

    client.connect(proxy.address)
    proxy.faults = [opens_and_hangs]
    client.do("open", method="StreamStockUpdates", request={"sourceId": "closed"})
    client.do("close", what="sender", after_ms=500)
    for _ in range(2):
        assert client.error("send", updates=deltas(["none"], 1))["reason"] == "CANCELLED"
    assert len(proxy.calls) == 1


@case
@only("python", "asyncio", "java")
def closing_a_watch_ends_its_loop(client, _, proxy):
    client.connect(proxy.address)
    proxy.faults = [hang]
    client.do("watch", method="WatchStock", request={"skuIds": ["MUG"]})
    client.do("close", what="watch", after_ms=500)
    assert client.do("next") is None and len(proxy.calls) <= 1


@case
@only("python")
def dropped_streams_leave_no_threads(client, cluster, _):
    client.connect(cluster.addresses)
    client.do("drop_streams")
    fixture.until("the threads to end", lambda: client.do("count_threads") == 1)


@case
@only("go")
def invalid_text_is_refused_before_it_is_sent(client, cluster, _):
    client.connect(cluster.addresses)
    client.do("open", method="StreamStockUpdates", request={"sourceId": "latin1"})
    for op in ("call_latin1", "send_latin1"):
        error = client.error(op)
        assert (error["reason"], error["outcome_unknown"]) == ("INVALID", False), error
    assert client.do("send", updates=[])["position"] == 0


@case
def timeouts_may_be_unlimited(client, cluster, proxy):
    def slow(responses, _):
        time.sleep(0.2)
        yield from responses

    [sku] = cluster.skus("unlimited")
    client.connect(proxy.address, timeout_ms=UNLIMITED, stall_ms=UNLIMITED, outage_ms=UNLIMITED)
    proxy.faults = [cut(0), slow, cut(0), slow]
    assert client.call("AdjustStock", **adjustment(sku))["level"]["onHand"] == "1"
    client.do("open", method="StreamStockUpdates", request={"sourceId": "unlimited"})
    assert client.do("send", updates=deltas([sku], 1))["applied"] == 1 and len(proxy.calls) == 4


@case
@only("typescript")
def a_timeout_must_be_a_number(client, _, proxy):
    client.begin("connect", addresses=proxy.address, stall_ms="soon")
    assert "not a number" in client.reply()["invalid"]
    client.connect(proxy.address)
    client.begin("call", method="ListLocations", request={}, timeout_ms="soon")
    assert "not a number" in client.reply()["invalid"]


@case
def a_catalogue_sender_keeps_messages_below_the_size_limit(client, cluster, _):
    attributes = [{"name": name, "text": "x" * 4000} for name in "abc"]
    client.connect(cluster.addresses)
    client.do("open", method="StreamCatalog", request={"sourceId": "pim"})
    updates = [{"sku": {"skuId": f"large-{number}", "attributes": attributes}} for number in range(400)]
    assert client.do("send", updates=updates)["position"] == 400
    assert len(cluster.call("GetSku", sku_id="large-399")["sku"]["attributes"]) == 3


def watched(client, sku, through):
    """Each change's on_hand, without repeats, from the open watch until it reaches `through`."""
    seen = {}
    while through not in seen.values():
        message = client.do("next")
        assert "snapshot" not in message, message
        for change in message.get("changes", {}).get("changes", []):
            moved = change["movement"]
            assert moved["skuId"] == sku
            seen[moved["shardId"], moved["logIndex"], moved.get("logSub")] = int(moved["after"]["onHand"])
    return list(seen.values())


def snapshot(client):
    levels = []
    while True:
        part = client.do("next")["snapshot"]
        levels += [level["skuId"] for level in part.get("levels", [])]
        if part.get("complete"):
            return levels


@case
def a_watch_delivers_one_whole_snapshot_and_then_resumes(client, cluster, proxy):
    [sku] = cluster.skus("watched")
    cluster.call("AdjustStock", **adjustment(sku))

    def partial_snapshot(_, context):
        yield stock_pb2.WatchStockResponse(snapshot={"levels": [{"sku_id": "stale"}]}).SerializeToString()
        context.abort(StatusCode.UNAVAILABLE, "the connection was lost")

    def misses_changes(responses, context):
        for response in responses:
            yield response
            if stock_pb2.WatchStockResponse.FromString(response).resume_token:
                break
        for _ in range(2):
            cluster.call("AdjustStock", **adjustment(sku))
        yield from refuse(StatusCode.RESOURCE_EXHAUSTED, "WATCH_TOO_SLOW")(None, context)

    proxy.faults = [partial_snapshot, misses_changes, lambda *_: iter(()), hang]
    client.connect(proxy.address, stall_ms=3000)
    client.do("watch", method="WatchStock", request={"skuIds": [sku]})
    assert snapshot(client) == [sku] and watched(client, sku, 3) == [2, 3] and len(proxy.calls) == 5
    client.do("watch", method="WatchStock", request={"resumeToken": "x"})
    assert client.error("next")["reason"] == "BAD_TOKEN"
    for method in ("WatchHolds", "WatchTriggers"):
        proxy.faults = [cut(0)]
        client.do("watch", method=method, request={"changesOnly": True})
        assert client.do("next")["resumeToken"]


@case
def other_streams_are_plain(client, cluster, _):
    client.connect(cluster.addresses)
    events = [{"events": [{"eventId": name, "customerId": "plain", "kind": "EVENT_KIND_VIEW", "skuId": "MUG"}]}
              for name in "ab"]
    assert [each["stored"] for each in client.do("stream", method="StreamEvents", requests=events)] == [1, 1]
    exported = client.do("stream", method="ExportCustomer", request={"customerId": "plain"})
    assert sum(len(each.get("events", [])) for each in exported) == 2
    assert client.error("stream", method="ExportCustomer", request={})["reason"] == "INVALID"


# --- Failing nodes ---

def survives(client, cluster, name, failure):
    """Each node fails in turn, so the sender's and the watch's own nodes are among them."""
    sku, *skus = cluster.skus(name, 7)
    client.connect(cluster.addresses, timeout_ms=12_000, stall_ms=3000)
    client.do("open", method="StreamStockUpdates", request={"sourceId": name})
    client.do("watch", method="WatchStock", request={"skuIds": [sku]})
    assert snapshot(client) == []
    for number, node in enumerate(cluster.nodes):
        with contextlib.ExitStack() as failed:
            client.begin("send", updates=deltas(skus, 6000))
            failed.enter_context(failure(node))
            assert client.result()["position"] == 6000 * (number + 1)
            for _ in range(3):
                client.call("AdjustStock", **adjustment(sku))
            assert watched(client, sku, 3 * number + 3)[-3:] == [3 * number + step for step in (1, 2, 3)]
    assert [cluster.on_hand(each) for each in (sku, *skus)] == [9] + [3000] * 6


@case
def calls_senders_and_watches_survive_a_killed_node(client, cluster, _):
    survives(client, cluster, "killed", cluster.killed)


@case
def calls_senders_and_watches_survive_a_frozen_node(client, cluster, _):
    survives(client, cluster, "frozen", cluster.frozen)


@case
def a_call_waits_for_a_cluster_that_comes_back(client, cluster, _):
    [sku] = cluster.skus("back")
    client.connect(cluster.addresses, timeout_ms=60_000)
    with cluster.killed(*cluster.nodes):
        client.begin("call", method="AdjustStock", request=adjustment(sku))
        time.sleep(1)
    assert client.result()["level"]["onHand"] == "1"


@case
def a_retried_create_key_makes_one_key(client, cluster, proxy):
    client.connect(proxy.address)
    proxy.faults = [cut(0, 1)]
    made = client.call("CreateKey", key={"role": "analyst", "name": "retried"})
    assert [key["keyId"] for key in cluster.call("ListKeys")["keys"] if key["name"] == "retried"] == [made["key"]["keyId"]]
    request = {"key": {"role": "analyst"}, "requestId": str(uuid.uuid4())}
    client.call("RevokeKey", keyId=client.call("CreateKey", **request)["key"]["keyId"])
    assert client.failure("CreateKey", **request)["reason"] == "ALREADY_EXISTS"
    assert not any(request["requestId"] in log.read_text() for log in cluster.directory.glob("*.audit"))
    client.connect(cluster.addresses, api_key=made["secret"])
    assert client.call("GetSku", skuId="MUG")
