// SPDX-License-Identifier: Apache-2.0
// Sends the updates of one source exactly once, across lost connections.
import { type DescMessage, type MessageInitShape, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { status as Code } from "@grpc/grpc-js";

import type { Core } from "./core.js";
import { type ItemFailure, itemFailures, itemsFailed, SoukError } from "./error.js";
import * as policy from "./gen/policy.js";
import { type StockStreamOpen, StockStreamOpenSchema, type StreamStockUpdatesResponse } from "./gen/v1.js";
import { build, type Method } from "./method.js";
import type { Stream } from "./stream.js";

/** How many updates of one `send` had which result. */
export interface SendResult {
  applied: number;
  duplicates: number;
  superseded: number;
  skipped: number;
  /** Processed once, but the acknowledgement was lost, so a rejection would not be reported. */
  unverified: number;
}

interface Batch {
  firstSequence: bigint;
  updates: MessageShape<DescMessage>[];
}

const end = (batch: Batch) => batch.firstSequence + BigInt(batch.updates.length - 1);

/** The stream of one source. */
export class Sender<U extends DescMessage> {
  #stream?: Stream<DescMessage, DescMessage>;
  #credit = 0;
  #ended?: unknown;
  #previous: Promise<unknown> = Promise.resolve();

  private constructor(
    private readonly core: Core,
    private readonly method: Method,
    private readonly update: U,
    private readonly opening: StockStreamOpen,
    private readonly signal?: AbortSignal,
  ) {}

  static async open<U extends DescMessage>(
    core: Core, method: Method, update: U, open: MessageInitShape<typeof StockStreamOpenSchema>, signal?: AbortSignal,
  ): Promise<Sender<U>> {
    const sender = new Sender(core, method, update, build(StockStreamOpenSchema, open, core.strict), signal);
    const retry = core.outage(signal);
    for (;;) {
      try {
        sender.opening.ackedSequence = await sender.#connect();
        return sender;
      } catch (error) {
        sender.#disconnect();
        if (!(await retry.pause(error))) throw error;
      }
    }
  }

  /** How many updates of this source Souk has. The next one sent is number position + 1. */
  get position(): bigint {
    return this.opening.ackedSequence;
  }

  /**
   * Resolves once the updates and the position are durable. Calls that overlap run in order.
   * After ITEMS_FAILED the sender is still usable. After any other SoukError, open a new one and
   * continue from its position.
   */
  async send(updates: Iterable<MessageInitShape<U>>): Promise<SendResult> {
    const copies = Array.from(updates, (update) => build(this.update, update, this.core.strict));
    const sent = this.#previous.then(() => this.#send(copies));
    this.#previous = sent.catch(() => {});
    return sent;
  }

  async #send(updates: MessageShape<U>[]): Promise<SendResult> {
    if (this.#ended) throw this.#ended;
    const batches = this.#split(updates);
    const result = { applied: 0, duplicates: 0, superseded: 0, skipped: 0, unverified: 0 };
    const failures: ItemFailure[] = [];
    try {
      await this.#deliver(batches, result, failures);
    } catch (error) {
      if (error instanceof SoukError) Object.assign(error, { failures, outcomeUnknown: true });
      this.#ended = error;
      throw error;
    }
    if (failures.length > 0) throw itemsFailed(failures, result);
    return result;
  }

  #split(updates: MessageShape<U>[]): Batch[] {
    const batches: Batch[] = [];
    let bytes = 0;
    for (const [index, update] of updates.entries()) {
      let batch = batches.at(-1);
      if (!batch || batch.updates.length === policy.BATCH_MAX_UPDATES || bytes >= policy.BATCH_MAX_BYTES) {
        batch = { firstSequence: this.position + BigInt(index + 1), updates: [] };
        batches.push(batch);
        bytes = 0;
      }
      batch.updates.push(update);
      bytes += toBinary(this.update, update).length;
    }
    return batches;
  }

  async #deliver(batches: Batch[], result: SendResult, failures: ItemFailure[]): Promise<void> {
    const first = this.position + 1n;
    const last = batches.length > 0 ? end(batches[batches.length - 1]) : this.position;
    const retry = this.core.outage(this.signal);
    let [done, sent, barrierSent] = [0, 0, false];
    for (;;) {
      try {
        if (!this.#stream) {
          [sent, barrierSent] = [done, false];
          await this.#reconnect(last, result);
        }
        while (done < batches.length && end(batches[done]) <= this.position) done++;
        for (sent = Math.max(sent, done); sent < Math.min(batches.length, done + this.#credit); sent++) {
          this.#write("batch", batches[sent]);
        }
        // A checkpoint makes the server forget failures, so it waits for the last ack.
        if (done === batches.length && !barrierSent) {
          this.#write("barrier", {});
          barrierSent = true;
        }
        const message = await this.#read();
        if (message.case === "barrier") return;
        if (message.case === "credit") this.#credit = Math.max(message.value.credit, 1);
        if (message.case === "ack") {
          const ack = message.value;
          retry.reset();
          if (ack.throughSequence > this.position) this.opening.ackedSequence = ack.throughSequence;
          for (const name of ["applied", "duplicates", "superseded", "skipped"] as const) result[name] += ack[name];
          failures.push(...ack.failures.flatMap((each) => itemFailures(Number(each.sequence - first), each.status)));
        }
      } catch (error) {
        this.#disconnect();
        if (this.#ended || !(await retry.pause(error))) throw error;
      }
    }
  }

  #write(kind: "open" | "batch" | "barrier", value: object): void {
    this.#stream?.send({ message: { case: kind, value } });
  }

  /** Both kinds of sender get the same responses. */
  async #read(): Promise<StreamStockUpdatesResponse["message"]> {
    if (this.#ended || !this.#stream) throw this.#ended;
    return ((await this.#stream.expect()) as StreamStockUpdatesResponse).message;
  }

  /** Opens a stream, and returns the server's position. */
  async #connect(): Promise<bigint> {
    try {
      // Manual checkpoints keep the server from forgetting failures, but need feature level 3.
      return await this.#open(true);
    } catch (error) {
      if (!(error instanceof SoukError && error.reason === "UPGRADE_PENDING")) throw error;
      return this.#open(false);
    }
  }

  async #open(manualCheckpoints: boolean): Promise<bigint> {
    this.opening.manualCheckpoints = manualCheckpoints;
    this.#stream = this.core.guardedStream(this.method, this.signal);
    this.#write("open", this.opening);
    const message = await this.#read();
    if (message.case !== "opened") throw new SoukError(Code.INTERNAL, "the stream did not begin with opened");
    this.opening.clusterId = message.value.clusterId;
    this.#credit = Math.max(message.value.credit, 1);
    return message.value.lastSequence;
  }

  async #reconnect(last: bigint, result: SendResult): Promise<void> {
    const stored = await this.#connect();
    if (stored > last) throw new SoukError(Code.ABORTED, "another sender has continued this source", "SOURCE_SUPERSEDED");
    if (stored > this.position) {
      result.unverified += Number(stored - this.position);
      this.opening.ackedSequence = stored;
    }
  }

  #disconnect(): void {
    this.#stream?.close();
    this.#stream = undefined;
  }

  close(): void {
    this.#ended ??= new SoukError(Code.CANCELLED, "the sender is closed");
    this.#disconnect();
  }
}
