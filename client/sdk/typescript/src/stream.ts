// SPDX-License-Identifier: Apache-2.0
// One streaming call to one node.
import { create, type DescMessage, fromBinary, type MessageInitShape, type MessageShape, toBinary } from "@bufbuild/protobuf";
import * as grpc from "@grpc/grpc-js";

import { fromGrpc, SoukError } from "./error.js";
import { checkFields } from "./fields.js";
import type { Method } from "./method.js";
import type { Node, Nodes } from "./nodes.js";

/** A stream that is not retried. Iterate over it for the responses. */
export class Stream<I extends DescMessage, O extends DescMessage> {
  readonly #method: Method<I, O>;
  readonly #strict: boolean;
  readonly #node: Node;
  readonly #call: grpc.ClientDuplexStream<Buffer, Buffer>;
  readonly #stallTimeoutMs?: number;
  #status?: grpc.StatusObject;
  #wake?: () => void;

  constructor(nodes: Nodes, method: Method<I, O>, signal?: AbortSignal, stallTimeoutMs?: number) {
    const same = (bytes: Buffer) => bytes;
    this.#method = method;
    this.#strict = nodes.strict;
    this.#stallTimeoutMs = stallTimeoutMs;
    this.#node = nodes.pick(signal);
    this.#call = this.#node.channel.makeBidiStreamRequest(method.path, same, same, nodes.metadata.clone());
    const forget = nodes.onCancel(signal, () => this.close());
    this.#call.on("error", () => {}); // the status says the same
    this.#call.on("readable", () => this.#wake?.());
    this.#call.on("status", (status) => {
      forget();
      this.#status = status;
      this.#wake?.();
    });
  }

  /** Queues a message without waiting. An error shows when you receive. */
  send(request: MessageInitShape<I>): void {
    checkFields(this.#method.request, request, this.#strict);
    this.#call.write(Buffer.from(toBinary(this.#method.request, create(this.#method.request, request))));
  }

  /** Tells the server that no more messages follow. */
  closeSend(): void {
    this.#call.end();
  }

  sendLast(request: MessageInitShape<I>): this {
    try {
      this.send(request);
    } catch (error) {
      this.close();
      throw error;
    }
    this.closeSend();
    return this;
  }

  /** The next response, or undefined at the end of the stream. */
  async receive(): Promise<MessageShape<O> | undefined> {
    for (;;) {
      const bytes: Buffer | null = this.#call.read();
      if (bytes !== null) {
        this.#node.report();
        return fromBinary(this.#method.response, bytes);
      }
      if (this.#status?.code === grpc.status.OK) return undefined;
      if (this.#status) this.#fail(fromGrpc(this.#status));
      if (!(await this.#changed())) this.#fail(new SoukError(grpc.status.DEADLINE_EXCEEDED, "the node stopped responding"));
    }
  }

  /** The next response of a stream that should not end. */
  async expect(): Promise<MessageShape<O>> {
    return (await this.receive()) ?? this.#fail(new SoukError(grpc.status.UNAVAILABLE, "the node ended the stream"));
  }

  /** False if nothing happens within the stall timeout. */
  #changed(): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = this.#stallTimeoutMs ? setTimeout(resolve, this.#stallTimeoutMs, false) : undefined;
      this.#wake = () => {
        clearTimeout(timer);
        resolve(true);
      };
    });
  }

  #fail(error: SoukError): never {
    this.#node.report(error);
    this.close();
    throw error;
  }

  /** Cancels the stream, unless it has ended. */
  close(): void {
    this.#call.cancel();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<MessageShape<O>, void> {
    try {
      for (let response; (response = await this.receive()); ) yield response;
    } finally {
      this.close();
    }
  }
}
