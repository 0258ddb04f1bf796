# SPDX-License-Identifier: Apache-2.0
"""Whether a failed attempt is repeated, and when."""
import random
import threading
import time

from . import _policy as policy
from ._error import SoukError, transient


class Retry:
    """Allows attempts for `seconds`, counted from the first use after a reset."""

    def __init__(self, seconds: float, closed: threading.Event) -> None:
        self._seconds, self._closed = seconds, closed
        self.reset()

    def reset(self) -> None:
        self._deadline: float | None = None
        self._ceiling_ms = policy.PAUSE_FIRST_MS
        self._refusals = 0

    def left(self) -> float:
        if self._deadline is None:
            self._deadline = time.monotonic() + self._seconds
        return self._deadline - time.monotonic()

    def delay(self, error: SoukError) -> float | None:
        """Seconds until the next attempt is due. None if there is to be none."""
        self._refusals += not transient(error) and not error.retry_after
        pause = error.retry_after + random.uniform(policy.PAUSE_MIN_MS, self._ceiling_ms) / 1000
        self._ceiling_ms = min(2 * self._ceiling_ms, policy.PAUSE_MAX_MS)
        if not error.retryable or self._refusals >= policy.REFUSALS_MAX or pause >= self.left():
            return None
        return pause

    def pause(self, error: SoukError) -> bool:
        """Waits until the next attempt is due. False if there is to be none."""
        pause = self.delay(error)
        return pause is not None and not self._closed.wait(pause)
