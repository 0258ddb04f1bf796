# SPDX-License-Identifier: Apache-2.0
"""Feeds at full speed, alone and beside the steady checkout. Batches are encoded once, so the client costs little."""
import collections
import concurrent.futures
import queue
import random
import statistics
import threading
import time
import uuid
from collections.abc import Callable

from chain_requests import DEADLINE_S, Shoppers, reason_of
from chain_traffic import beside
from generate import sku_id, variants
from lib import Sample, Unavailable
from lib.api import Stubs

EVENT_BATCH, EVENT_SENDERS, VISIT_EVENTS = 500, 8, 5  # senders per node
STOCK_BATCH = 1000
BATCHES = 50
ID_SLOT = "~" * 32  # for a random id; the length byte before it is never a "~"
BACKOFF_S = 0.02
NARROW_S = 3  # for which a node holds feeds back after a checkout
TIME_SHARE, RAMP_SHARE = 0.5, 0.1  # of --seconds


def as_field(number: int, message: bytes) -> bytes:
    """Embeds an encoded message without parsing it: a tag, the length as a varint, and the bytes."""
    header, length = [number << 3 | 2], len(message)
    while length >> 7:
        header.append(length & 0x7f | 0x80)
        length >>= 7
    return bytes([*header, length]) + message


class Feed:
    senders = 1  # per node

    def __init__(self, shoppers: Shoppers) -> None:
        self.shoppers, self.chain = shoppers, shoppers.chain
        self.nodes = [Stubs(shoppers.cluster.context, address) for address in shoppers.cluster.addresses]
        self.batches = [self.batch(random.Random(number)) for number in range(BATCHES)]
        self.lock, self.flowing, self.ended = threading.Lock(), threading.Event(), threading.Event()
        self.counts: collections.Counter[str] = collections.Counter()

    def batch(self, rng: random.Random) -> bytes:
        raise NotImplementedError

    def send(self, node: Stubs, rng: random.Random) -> None:
        """Sends batches until `ended`, and counts their rows."""
        raise NotImplementedError

    def count(self, rows: int, duplicates: int, refused: int) -> None:
        with self.lock:
            self.counts.update(rows=rows, duplicates=duplicates, refused=refused)
        self.flowing.set()

    def during(self, measure: Callable[[], Sample], seconds: float) -> Sample:
        self.counts.clear()
        self.flowing.clear()
        self.ended.clear()
        senders, began = self.nodes * self.senders, time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(len(senders)) as pool:
            sending = [pool.submit(self.send, node, random.Random(seed)) for seed, node in enumerate(senders)]
            try:
                self.flowing.wait(DEADLINE_S)
                time.sleep(seconds * RAMP_SHARE)
                sample = measure()
            finally:
                self.ended.set()
        for each in sending:
            each.result()
        if not self.counts["rows"]:
            raise Unavailable(f"the feed applied nothing: {dict(self.counts)}")
        sample.extra.update(rows_per_s=self.counts["rows"] / (time.monotonic() - began),
                            duplicates=self.counts["duplicates"], refused=self.counts["refused"])
        return sample

    def alone(self, seconds: float) -> Sample:
        def wait() -> Sample:
            time.sleep(seconds * TIME_SHARE)
            return Sample(0)

        time.sleep(NARROW_S)
        extra = self.during(wait, seconds).extra
        return Sample(extra.pop("rows_per_s"), extra=extra)

    def per_checkout(self, seconds: float) -> Sample:
        """The mean number of rows acknowledged during a checkout. The feed runs until the last checkout ends."""
        passed = []

        def checkout(rng: random.Random) -> None:
            before = self.counts["rows"]
            try:
                self.shoppers.checkout(rng)
            finally:
                passed.append(self.counts["rows"] - before)

        def measure() -> Sample:
            outcome = beside(lambda: time.sleep(seconds * TIME_SHARE), checkout)
            if not any(passed):
                raise Unavailable("no row was acknowledged during any checkout")
            return outcome.sample(statistics.fmean(passed))

        return self.during(measure, seconds)


class EventFeed(Feed):
    """Views by new visitors. No event is sent twice."""
    senders = EVENT_SENDERS

    def batch(self, rng: random.Random) -> bytes:
        events = [{"event_id": f"{ID_SLOT}-{number}", "visitor_id": f"{ID_SLOT}-{number // VISIT_EVENTS}",
                   "kind": "EVENT_KIND_VIEW", "sku_id": sku_id(self.chain.wanted(rng, self.shoppers.on_sale))}
                  for number in range(EVENT_BATCH)]
        return bytes(self.shoppers.messages["Event"].RecordEventsRequest(events=events).SerializeToString())

    def send(self, node: Stubs, rng: random.Random) -> None:
        call = node.channel.unary_unary("/souk.v1.EventService/RecordEvents",
                                        response_deserializer=self.shoppers.messages["Event"].RecordEventsResponse.FromString)
        while not self.ended.is_set():
            try:
                response = call(rng.choice(self.batches).replace(ID_SLOT.encode(), uuid.uuid4().hex.encode()),
                                timeout=DEADLINE_S)
                stored, duplicates, refused = response.stored, response.duplicates, len(response.failures)
            except node.grpc.RpcError:
                stored, duplicates, refused = 0, 0, EVENT_BATCH
            self.count(stored, duplicates, refused)
            if refused:
                time.sleep(BACKOFF_S)


class StockFeed(Feed):
    """Receipts in all stores, on streams that use all of their credit."""

    def encode(self, **fields: object) -> bytes:
        return bytes(self.shoppers.messages["Stock"].StockUpdateBatch(**fields).SerializeToString())

    def batch(self, rng: random.Random) -> bytes:
        return self.encode(updates=[
            {"sku_id": sku_id(rng.choice(variants(rng.choice(store.products)))), "location_id": store.id, "delta": 1}
            for store in rng.choices(self.chain.stores, k=STOCK_BATCH)])

    def send(self, node: Stubs, rng: random.Random) -> None:
        messages = self.shoppers.messages["Stock"]
        call = node.channel.stream_stream("/souk.v1.StockService/StreamStockUpdates",
                                          response_deserializer=messages.StreamStockUpdatesResponse.FromString)
        requests: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        requests.put(messages.StreamStockUpdatesRequest(open={"source_id": uuid.uuid4().hex}).SerializeToString())
        sent = acknowledged = credit = 0
        try:
            for response in call(iter(requests.get, b""), timeout=self.shoppers.cluster.context.seconds + 5 * DEADLINE_S):
                kind = response.WhichOneof("message")
                if kind in ("opened", "credit"):
                    credit = getattr(response, kind).credit
                elif kind == "ack":
                    acknowledged = response.ack.through_sequence // STOCK_BATCH
                    self.count(response.ack.applied, response.ack.duplicates, len(response.ack.failures))
                if self.ended.is_set():
                    requests.put(b"")
                    continue
                while sent < acknowledged + credit:
                    batch = self.encode(first_sequence=sent * STOCK_BATCH + 1) + rng.choice(self.batches)
                    requests.put(as_field(messages.StreamStockUpdatesRequest.BATCH_FIELD_NUMBER, batch))
                    sent += 1
        except node.grpc.RpcError as error:
            raise Unavailable(f"the stock stream ended with {reason_of(error)}") from error
        finally:
            requests.put(b"")
