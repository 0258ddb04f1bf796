// SPDX-License-Identifier: Apache-2.0
// Whether a failed attempt is repeated, and when.
import { SoukError, transient } from "./error.js";
import * as policy from "./gen/policy.js";
import type { Nodes } from "./nodes.js";

/** Allows attempts for `limitMs`, counted from the first use after a reset. */
export class Retry {
  #deadline?: number;
  #ceilingMs = policy.PAUSE_FIRST_MS;
  #refusals = 0;

  constructor(
    private readonly limitMs: number,
    private readonly nodes: Nodes,
    private readonly signal: AbortSignal | undefined,
  ) {}

  reset(): void {
    this.#deadline = undefined;
    this.#ceilingMs = policy.PAUSE_FIRST_MS;
    this.#refusals = 0;
  }

  leftMs(): number {
    this.#deadline ??= performance.now() + this.limitMs;
    return this.#deadline - performance.now();
  }

  /** Waits until the next attempt is due. False if there is to be none. */
  async pause(error: unknown): Promise<boolean> {
    if (!(error instanceof SoukError) || !error.retryable || this.nodes.cancelled(this.signal)) return false;
    if (!transient(error) && !error.retryAfterMs) this.#refusals++;
    const jitterMs = policy.PAUSE_MIN_MS + Math.random() * (this.#ceilingMs - policy.PAUSE_MIN_MS);
    const pauseMs = error.retryAfterMs + jitterMs;
    this.#ceilingMs = Math.min(2 * this.#ceilingMs, policy.PAUSE_MAX_MS);
    if (this.#refusals >= policy.REFUSALS_MAX || pauseMs >= this.leftMs()) return false;
    await new Promise<void>((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        forget();
        resolve();
      };
      const timer = setTimeout(wake, pauseMs);
      const forget = this.nodes.onCancel(this.signal, wake);
    });
    return true;
  }
}
