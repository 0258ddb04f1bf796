// SPDX-License-Identifier: Apache-2.0
// The connections to the nodes, and which one gets the next attempt.
import { readFileSync } from "node:fs";

import * as grpc from "@grpc/grpc-js";

import { SoukError, transient } from "./error.js";
import * as policy from "./gen/policy.js";

/** Paths of PEM files. Without `authority`, Node's default CAs verify the nodes. */
export interface Tls {
  authority?: string;
  certificate?: string;
  key?: string;
}

export interface ClientOptions {
  tls?: Tls;
  /** Sent as a bearer token. Needs `tls`, unless every address is loopback. */
  apiKey?: string;
  /** Limits a call with all its attempts. */
  timeoutMs?: number;
  /** How long a sender or watch tries to reconnect. */
  outageTimeoutMs?: number;
  /** How long a sender or watch waits for a silent node. */
  stallTimeoutMs?: number;
  /** Limits the unary calls in progress. Further ones wait within their timeout. */
  maxCalls?: number;
  /** They see every attempt and stream. */
  interceptors?: grpc.Interceptor[];
  /** Throws for every member of a request that is no field of its message, instead of warning. */
  strict?: boolean;
}

const CHANNEL_OPTIONS: grpc.ChannelOptions = {
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.service_config_disable_resolution": 1,
  "grpc.use_local_subchannel_pool": 1,
  "grpc.max_reconnect_backoff_ms": policy.RECONNECT_MAX_MS,
  "grpc.keepalive_time_ms": policy.KEEPALIVE_MS,
  "grpc.keepalive_timeout_ms": policy.KEEPALIVE_TIMEOUT_MS,
  "grpc.max_receive_message_length": policy.RESPONSE_MAX_BYTES,
};

function credentials(tls: Tls | undefined): grpc.ChannelCredentials {
  if (!tls) return grpc.credentials.createInsecure();
  if (!tls.certificate !== !tls.key) throw new TypeError("a client certificate and its key must be given together");
  const read = (path?: string) => (path ? readFileSync(path) : null);
  return grpc.credentials.createSsl(read(tls.authority), read(tls.key), read(tls.certificate));
}

export class Node {
  avoidUntil = 0;

  constructor(readonly channel: grpc.Client) {}

  /** Records how an attempt ended. */
  report(error?: SoukError): void {
    this.avoidUntil = error && transient(error) ? performance.now() + policy.AVOID_MS : 0;
  }
}

export class Nodes {
  readonly all: Node[];
  readonly strict: boolean;
  readonly metadata = new grpc.Metadata();
  readonly #cancels = new Set<() => void>();
  #closed = false;
  #turn: number;

  constructor(addresses: string | readonly string[], { tls, apiKey, interceptors = [], strict = false }: ClientOptions) {
    this.strict = strict;
    const names = String(addresses).split(",").map((name) => name.trim());
    for (const name of names) {
      if (!policy.ADDRESS.test(name)) throw new TypeError(`the address "${name}" is not host:port`);
      if (apiKey && !tls && !policy.LOOPBACK.test(name)) {
        throw new TypeError(`an API key needs TLS, because ${name} is not a loopback address`);
      }
    }
    if (apiKey) {
      if (!policy.API_KEY.test(apiKey)) {
        throw new TypeError("the API key must begin with souk_ and be printable ASCII without spaces");
      }
      this.metadata.set("authorization", `Bearer ${apiKey}`);
    }
    const secured = credentials(tls);
    const options = { ...CHANNEL_OPTIONS, interceptors };
    this.all = names.map((name) => new Node(new grpc.Client(`dns:///${name}`, secured, options)));
    this.#turn = Math.floor(Math.random() * names.length);
  }

  cancelled(signal: AbortSignal | undefined): boolean {
    return this.#closed || signal?.aborted === true;
  }

  /** Calls `cancel` if the signal aborts or the client closes, until the result is called. */
  onCancel(signal: AbortSignal | undefined, cancel: () => void): () => void {
    this.#cancels.add(cancel);
    signal?.addEventListener("abort", cancel);
    return () => {
      this.#cancels.delete(cancel);
      signal?.removeEventListener("abort", cancel);
    };
  }

  /** The next node in turn that is not avoided, or else the one that failed longest ago. */
  pick(signal: AbortSignal | undefined): Node {
    if (this.cancelled(signal)) {
      throw new SoukError(grpc.status.CANCELLED, this.#closed ? "the client is closed" : "the call was aborted");
    }
    const now = performance.now();
    const due = (index: number) => Math.max(this.all[index].avoidUntil, now);
    const order = this.all.map((_, step) => (this.#turn + step + 1) % this.all.length);
    this.#turn = order.reduce((best, index) => (due(index) < due(best) ? index : best));
    const node = this.all[this.#turn];
    // One call finds out whether it is back.
    if (node.avoidUntil) node.avoidUntil = now + policy.AVOID_MS;
    return node;
  }

  close(): void {
    this.#closed = true;
    for (const cancel of this.#cancels) cancel();
    for (const node of this.all) node.channel.close();
  }
}
