# SPDX-License-Identifier: Apache-2.0
"""Sends the updates of one source exactly once, across lost connections."""
import collections
import dataclasses
import threading
from collections.abc import Iterable, Mapping
from typing import Any, Generic, TypeVar

import grpc

from . import _policy as policy
from ._core import Core
from ._error import ItemFailure, SoukError, item_failure, items_failed, make_error
from ._method import Method, checked
from ._stream import Stream

Update = TypeVar("Update")


@dataclasses.dataclass
class SendResult:
    """How many updates of one `send` had which result."""

    applied: int = 0
    duplicates: int = 0
    superseded: int = 0
    skipped: int = 0
    #: Processed once, but the acknowledgement was lost, so a rejection would not be reported.
    unverified: int = 0


def _end(request: Any) -> int:
    return request.batch.first_sequence + len(request.batch.updates) - 1


class Sender(Generic[Update]):
    """The stream of one source. Threads may share it: their sends run one after another."""

    def __init__(self, core: Core, method: Method, opening: Any) -> None:
        self._core, self._method, self._opening = core, method, opening
        self._stream: Stream[Any, Any] | None = None
        self._credit = 0
        self._ended: SoukError | None = None
        self._sending = threading.Lock()
        retry = core._outage()
        while self._stream is None:
            try:
                self._opening.acked_sequence = self._connect()
            except SoukError as error:
                self._disconnect()
                if not retry.pause(error):
                    raise

    @property
    def position(self) -> int:
        """How many updates of this source Souk has. The next one sent is number position + 1."""
        return self._opening.acked_sequence

    def send(self, updates: Iterable[Update | Mapping[str, Any]]) -> SendResult:
        """Returns once the updates and the position are durable.

        After ItemsFailedError the sender is still usable. After any other error, open a new one and
        continue from its position.
        """
        with self._sending:
            return self._send(updates)

    def _send(self, updates: Iterable[Any]) -> SendResult:
        if self._ended:
            raise self._ended
        batches, result = self._split(updates), SendResult()
        failures: list[ItemFailure] = []
        try:
            self._deliver(batches, result, failures)
        except SoukError as error:
            error.failures, error.outcome_unknown = failures, True
            self._ended = error
            raise
        except BaseException:  # after an interrupt, too, the position is unknown
            self.close()
            raise
        if failures:
            raise items_failed(failures, result)
        return result

    def _split(self, updates: Iterable[Any]) -> collections.deque[Any]:
        batches: collections.deque[Any] = collections.deque()
        count = size = 0
        for sequence, update in enumerate(updates, self.position + 1):
            if not batches or count == policy.BATCH_MAX_UPDATES or size >= policy.BATCH_MAX_BYTES:
                batches.append(self._method.request(batch={"first_sequence": sequence}))
                count = size = 0
            added = batches[-1].batch.updates
            if isinstance(update, Mapping):
                added.add(**checked(batches[-1].batch.DESCRIPTOR.fields_by_name["updates"].message_type, update))
            else:
                added.append(update)
            count, size = count + 1, size + added[-1].ByteSize()
        return batches

    def _deliver(self, batches: collections.deque[Any], result: SendResult,
                 failures: list[ItemFailure]) -> None:
        first, last = self.position + 1, _end(batches[-1]) if batches else self.position
        retry, in_flight, barrier_sent = self._core._outage(), 0, False
        while True:
            try:
                if self._stream is None:
                    in_flight, barrier_sent = 0, False
                    self._reconnect(last, result)
                assert self._stream is not None
                while batches and _end(batches[0]) <= self.position:
                    batches.popleft()
                    in_flight = max(in_flight - 1, 0)
                while in_flight < min(len(batches), self._credit):
                    self._stream.send(batches[in_flight])
                    in_flight += 1
                # A checkpoint makes the server forget failures, so it waits for the last ack.
                if not batches and not barrier_sent:
                    self._stream.send(self._method.request(barrier={}))
                    barrier_sent = True
                response = self._stream._expect()
            except SoukError as error:
                self._disconnect()
                if self._ended or not retry.pause(error):
                    raise
                continue
            if response.HasField("barrier"):
                return
            if response.HasField("credit"):
                self._credit = max(response.credit.credit, 1)
            elif response.HasField("ack"):
                retry.reset()
                ack = response.ack
                self._opening.acked_sequence = max(self.position, ack.through_sequence)
                for name in ("applied", "duplicates", "superseded", "skipped"):
                    setattr(result, name, getattr(result, name) + getattr(ack, name))
                failures += [item_failure(each.sequence - first, each.status) for each in ack.failures]

    def _connect(self) -> int:
        """Opens a stream, and returns the server's position."""
        try:  # Manual checkpoints keep the server from forgetting failures, but need feature level 3.
            return self._open(manual_checkpoints=True)
        except SoukError as error:
            if error.reason != "UPGRADE_PENDING":
                raise
        return self._open(manual_checkpoints=False)

    def _open(self, manual_checkpoints: bool) -> int:
        self._disconnect()
        self._opening.manual_checkpoints = manual_checkpoints
        self._stream = self._core._stream(self._method, self._core._stall_timeout)
        if self._ended:  # closed by another thread, which may not have seen this stream
            raise self._ended
        self._stream.send(self._method.request(open=self._opening))
        opened = self._stream._expect().opened
        self._opening.cluster_id, self._credit = opened.cluster_id, max(opened.credit, 1)
        return opened.last_sequence

    def _reconnect(self, last: int, result: SendResult) -> None:
        stored = self._connect()
        if stored > last:
            raise make_error(grpc.StatusCode.ABORTED, "another sender has continued this source",
                             "SOURCE_SUPERSEDED")
        if stored > self.position:
            result.unverified += stored - self.position
            self._opening.acked_sequence = stored

    def _disconnect(self) -> None:
        if self._stream is not None:
            self._stream.close()
            self._stream = None

    def close(self) -> None:
        """Ends the stream. A send in another thread fails with CancelledError."""
        self._ended = self._ended or make_error(grpc.StatusCode.CANCELLED, "the sender is closed")
        if stream := self._stream:
            stream.close()

    def __enter__(self) -> "Sender[Update]":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
