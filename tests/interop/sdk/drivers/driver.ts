// SPDX-License-Identifier: Apache-2.0
// Drives the TypeScript package; ../README.md has the protocol.
import { createInterface } from "node:readline";

import { type DescMessage, fromJson, isMessage, type JsonValue, type Message, toJson } from "@bufbuild/protobuf";
import { InterceptingCall, type Interceptor } from "@grpc/grpc-js";
import { Client, type Sender, SoukError, type Stream } from "souk-client";
import * as v1 from "souk-client/v1";

type Command = Record<"op" | "method" | "addresses" | "api_key" | "authority" | "certificate" | "key" | "what", string> &
  Record<"timeout_ms" | "outage_ms" | "stall_ms" | "after_ms" | "threads" | "max_calls", number> &
  { request: JsonValue; requests?: JsonValue[]; updates: JsonValue[]; twice?: boolean; marked?: boolean };

let client: Client;
let sender: Sender<DescMessage>;
let update: string;
let messages: AsyncGenerator<Message>;

const mark: Interceptor = (options, next) => new InterceptingCall(next(options), {
  start(metadata, listener, proceed) {
    metadata.set("marked", "yes");
    proceed(metadata, listener);
  },
});
const schema = (name: string) => (v1 as unknown as Record<string, DescMessage>)[`${name}Schema`];
const request = (command: Command) => fromJson(schema(`${command.method}Request`), command.request);
const limit = (ms?: number) => (ms === -1 ? Infinity : ms && Number(ms));
const updates = (command: Command) => command.updates.map((each) => fromJson(schema(update), each));

function invoke<T>(method: string, ...parameters: unknown[]): T {
  return Reflect.get(client, method[0].toLowerCase() + method.slice(1)).apply(client, parameters);
}

async function collect(items: AsyncIterable<unknown>): Promise<unknown[]> {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

const operations: Record<string, (command: Command) => unknown> = {
  connect({ addresses, authority, certificate, key, ...command }) {
    client = new Client(addresses, {
      tls: authority ? { authority, certificate, key } : undefined,
      apiKey: command.api_key,
      timeoutMs: limit(command.timeout_ms),
      outageTimeoutMs: limit(command.outage_ms),
      stallTimeoutMs: limit(command.stall_ms),
      maxCalls: command.max_calls,
      interceptors: command.marked ? [mark] : [],
    });
  },
  close(command) {
    setTimeout(() => (command.what === "sender" ? sender : client).close(), command.after_ms);
  },
  start(command) {
    client.getSku({ skuId: "MUG" }, { timeoutMs: command.after_ms }).catch(() => {});
  },
  async call(command) {
    const message = request(command);
    if (command.twice) await invoke(command.method, message);
    return invoke(command.method, message, { timeoutMs: limit(command.timeout_ms) });
  },
  all: (command) => collect(invoke(`${command.method}All`, request(command))),
  async open(command) {
    update = command.method === "StreamCatalog" ? "CatalogUpdate" : "StockUpdate";
    sender = await invoke(command.method, fromJson(v1.StockStreamOpenSchema, command.request));
    return Number(sender.position);
  },
  async send(command) {
    const result = await sender.send(updates(command));
    return { ...result, position: Number(sender.position) };
  },
  send_together: (command) =>
    Promise.all(Array.from({ length: command.threads }, async () => (await sender.send(updates(command))).applied)),
  watch(command) {
    messages = invoke(command.method, request(command));
  },
  next: async () => (await messages.next()).value,
  stream(command) {
    if (!command.requests) return collect(invoke(command.method, request(command)));
    const stream = invoke<Stream<DescMessage, DescMessage>>(command.method);
    for (const each of command.requests) stream.send(request({ ...command, request: each }));
    stream.closeSend();
    return collect(stream);
  },
};

/** Goes through JSON.stringify, as a logger would. */
function describe(error: SoukError): object {
  const { request, response, outcomeUnknown, reason } = error;
  const logged = JSON.parse(JSON.stringify(error));
  return { ...logged, request, response, outcome_unknown: outcomeUnknown, typed: reason === "INSUFFICIENT_STOCK" };
}

for await (const line of createInterface({ input: process.stdin })) {
  const command: Command = JSON.parse(line);
  let reply;
  try {
    reply = { result: (await operations[command.op](command)) ?? null };
  } catch (error) {
    reply = error instanceof SoukError ? { error: describe(error) } : { invalid: String(error) };
  }
  console.log(JSON.stringify(reply, (_, value) =>
    isMessage(value) ? toJson(schema(value.$typeName.replace("souk.v1.", "")), value) : value));
}
