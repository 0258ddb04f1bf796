// SPDX-License-Identifier: Apache-2.0
// The limit on a client's unary calls in progress.
import { TIMER_MAX_MS } from "./gen/policy.js";
import type { Nodes } from "./nodes.js";

export class Slots {
  readonly #waiting = new Set<(granted: boolean) => void>();

  constructor(private free: number, private readonly nodes: Nodes) {
    if (!(free >= 1)) throw new TypeError("maxCalls must be at least 1");
  }

  /** False if the time runs out or the call is cancelled first. */
  take(limitMs: number, signal: AbortSignal | undefined): boolean | Promise<boolean> {
    if (this.free >= 1) {
      this.free--;
      return true;
    }
    return !this.nodes.cancelled(signal) && new Promise((resolve) => {
      const wake = (granted = false) => {
        clearTimeout(timer);
        forget();
        this.#waiting.delete(wake);
        resolve(granted);
      };
      const timer = setTimeout(wake, Math.min(limitMs, TIMER_MAX_MS));
      const forget = this.nodes.onCancel(signal, () => wake());
      this.#waiting.add(wake);
    });
  }

  release(): void {
    const [next] = this.#waiting;
    if (next) next(true);
    else this.free++;
  }
}
