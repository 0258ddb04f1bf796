// SPDX-License-Identifier: Apache-2.0
// Unary calls with retries and failover. The generated Client adds a method for each RPC.
import { type DescMessage, fromBinary, type MessageInitShape, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";

import { fromGrpc, SoukError, transient } from "./error.js";
import * as policy from "./gen/policy.js";
import { addKeys, build, checkItems, type Method } from "./method.js";
import { type ClientOptions, Nodes } from "./nodes.js";
import { checkOptions } from "./options.js";
import { Retry } from "./retry.js";
import { Slots } from "./slots.js";
import { Stream } from "./stream.js";

export interface StreamOptions {
  /** Aborting it fails the call with CANCELLED. */
  signal?: AbortSignal;
}

export interface CallOptions extends StreamOptions {
  /** Replaces the client's timeout. */
  timeoutMs?: number;
}

function checkTimeouts(...timeouts: (number | undefined)[]): void {
  if (timeouts.some(Number.isNaN)) throw new TypeError("a timeout is not a number");
}

export class Core {
  readonly #nodes: Nodes;
  readonly #slots: Slots;
  readonly #options: ClientOptions;

  constructor(addresses: string | readonly string[], options: ClientOptions) {
    checkOptions("client", options);
    if (options.tls) checkOptions("tls", options.tls);
    checkTimeouts(options.timeoutMs, options.outageTimeoutMs, options.stallTimeoutMs);
    this.#nodes = new Nodes(addresses, options);
    this.#slots = new Slots(options.maxCalls ?? policy.CALLS_MAX, this.#nodes);
    this.#options = { ...options };
  }

  get strict(): boolean {
    return this.#nodes.strict;
  }

  close(): void {
    this.#nodes.close();
  }

  #attempt(path: string, request: Buffer, timeoutMs: number, signal?: AbortSignal): Promise<Buffer> {
    const node = this.#nodes.pick(signal);
    const same = (bytes: Buffer) => bytes;
    const options = { deadline: Date.now() + Math.ceil(timeoutMs) };
    return new Promise((resolve, reject) => {
      const call = node.channel.makeUnaryRequest(
        path, same, same, request, this.#nodes.metadata.clone(), options,
        (failed, response) => {
          const error = failed ? fromGrpc(failed) : undefined;
          forget();
          if (!signal?.aborted) node.report(error);
          if (response) resolve(response);
          else reject(error);
        });
      const forget = this.#nodes.onCancel(signal, () => call.cancel());
    });
  }

  async call<I extends DescMessage, O extends DescMessage>(
    method: Method<I, O>, given: MessageInitShape<I>, options: CallOptions,
  ): Promise<MessageShape<O>> {
    checkOptions("call", options);
    checkTimeouts(options.timeoutMs);
    const request = build(method.request, given, this.strict);
    addKeys(method, request);
    const wholeMs = options.timeoutMs ?? this.#options.timeoutMs ?? policy.TIMEOUT_MS;
    const retry = new Retry(wholeMs, this.#nodes, options.signal);
    if (!(await this.#slots.take(retry.leftMs(), options.signal))) {
      const code = this.#nodes.cancelled(options.signal) ? status.CANCELLED : status.DEADLINE_EXCEEDED;
      throw Object.assign(new SoukError(code, "not sent, because maxCalls calls were in progress"), { request });
    }
    return this.#attempts(method, request, retry, wholeMs, options).finally(() => this.#slots.release());
  }

  async #attempts<I extends DescMessage, O extends DescMessage>(
    method: Method<I, O>, request: MessageShape<I>, retry: Retry, wholeMs: number, options: CallOptions,
  ): Promise<MessageShape<O>> {
    const bytes = Buffer.from(toBinary(method.request, request));
    let last: SoukError | undefined;
    let uncertain = false;
    for (;;) {
      let limitMs = Math.min(retry.leftMs(), policy.TIMER_MAX_MS);
      // A frozen node takes all the time that it is given.
      if (this.#nodes.all.length > 1) limitMs = Math.min(limitMs, Math.max(limitMs / 2, wholeMs / 4));
      try {
        const response = fromBinary(method.response, await this.#attempt(method.path, bytes, limitMs, options.signal));
        checkItems(method, response);
        return response;
      } catch (error) {
        if (!(error instanceof SoukError)) throw error;
        uncertain ||= transient(error) || error.reason === "INTERNAL";
        // A last attempt that runs out of time must not hide a cause that a node named.
        if (error.reason !== "TIMED_OUT" || !last || last.reason === "UNREACHABLE") last = error;
        if (await retry.pause(error)) continue;
        last.request = request;
        last.outcomeUnknown = method.key !== "" && uncertain && (last.retryable || last.reason === "INTERNAL");
        throw last;
      }
    }
  }

  async *pages<I extends DescMessage, O extends DescMessage, Item>(
    method: Method<I, O>, given: MessageInitShape<I>, options: CallOptions, items: (page: MessageShape<O>) => Item[],
  ): AsyncGenerator<Item, void> {
    const request = build(method.request, given, this.strict);
    for (;;) {
      const page = await this.call(method, request as MessageInitShape<I>, options);
      yield* items(page);
      const { nextPageToken } = page as { nextPageToken?: string };
      if (!nextPageToken) return;
      Object.assign(request, { pageToken: nextPageToken });
    }
  }

  stream<I extends DescMessage, O extends DescMessage>(method: Method<I, O>, signal?: AbortSignal): Stream<I, O> {
    return new Stream(this.#nodes, method, signal);
  }

  /** A stream that fails when its node is silent for too long. */
  guardedStream<I extends DescMessage, O extends DescMessage>(method: Method<I, O>, signal?: AbortSignal): Stream<I, O> {
    const stallMs = this.#options.stallTimeoutMs ?? policy.STALL_TIMEOUT_MS;
    return new Stream(this.#nodes, method, signal, Math.min(stallMs, policy.TIMER_MAX_MS));
  }

  outage(signal?: AbortSignal): Retry {
    return new Retry(this.#options.outageTimeoutMs ?? policy.OUTAGE_TIMEOUT_MS, this.#nodes, signal);
  }
}
