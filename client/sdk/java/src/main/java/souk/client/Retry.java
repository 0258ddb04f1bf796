// SPDX-License-Identifier: Apache-2.0
package souk.client;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** Allows attempts for a limited time, counted from the first use after a reset. */
final class Retry {
  private final long limitMs;
  private final CountDownLatch closed;
  private Long deadlineMs;
  private long ceilingMs;
  private int refusals;

  Retry(Duration limit, CountDownLatch closed) {
    this.limitMs = millis(limit);
    this.closed = closed;
    reset();
  }

  /** Unlike toMillis, it cannot overflow. */
  static long millis(Duration limit) {
    return limit.compareTo(Duration.ofMillis(Policy.TIMER_MAX_MS)) > 0 ? Policy.TIMER_MAX_MS : limit.toMillis();
  }

  void reset() {
    deadlineMs = null;
    ceilingMs = Policy.PAUSE_FIRST_MS;
    refusals = 0;
  }

  long leftMs() {
    if (deadlineMs == null) {
      deadlineMs = Nodes.nowMs() + limitMs;
    }
    return deadlineMs - Nodes.nowMs();
  }

  /** Waits until the next attempt is due. False if there is to be none. */
  boolean pause(SoukException error) {
    if (!error.isTransient() && error.retryAfter().isZero()) {
      refusals++;
    }
    long pauseMs = error.retryAfter().toMillis() + ThreadLocalRandom.current().nextLong(Policy.PAUSE_MIN_MS, ceilingMs);
    ceilingMs = Math.min(2 * ceilingMs, Policy.PAUSE_MAX_MS);
    if (!error.retryable() || refusals >= Policy.REFUSALS_MAX || pauseMs >= leftMs() || Nodes.callerCancelled()) {
      return false;
    }
    try {
      return !closed.await(pauseMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
