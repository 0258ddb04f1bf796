// SPDX-License-Identifier: Apache-2.0
// Drives the TypeScript package; ../README.md has the protocol.
import { createInterface } from "node:readline";

import { type DescMessage, fromJson, isMessage, type JsonValue, type Message, toJson } from "@bufbuild/protobuf";
import { Client, type Sender, SoukError, type Stream } from "souk-client";
import * as v1 from "souk-client/v1";

type Command = Record<"op" | "method" | "addresses" | "api_key" | "authority" | "certificate" | "key", string> &
  Record<"timeout_ms" | "outage_ms" | "stall_ms" | "after_ms", number> &
  { request: JsonValue; requests?: JsonValue[]; updates: JsonValue[]; twice?: boolean };

let client: Client;
let sender: Sender<DescMessage>;
let update: string;
let messages: AsyncGenerator<Message>;

const schema = (name: string) => (v1 as unknown as Record<string, DescMessage>)[`${name}Schema`];
const request = (command: Command) => fromJson(schema(`${command.method}Request`), command.request);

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
      timeoutMs: command.timeout_ms,
      outageTimeoutMs: command.outage_ms,
      stallTimeoutMs: command.stall_ms,
    });
  },
  close(command) {
    setTimeout(() => client.close(), command.after_ms);
  },
  async call(command) {
    const message = request(command);
    if (command.twice) await invoke(command.method, message);
    return invoke(command.method, message, { timeoutMs: command.timeout_ms });
  },
  all: (command) => collect(invoke(`${command.method}All`, request(command))),
  async open(command) {
    update = command.method === "StreamCatalog" ? "CatalogUpdate" : "StockUpdate";
    sender = await invoke(command.method, fromJson(v1.StockStreamOpenSchema, command.request));
    return Number(sender.position);
  },
  async send(command) {
    const result = await sender.send(command.updates.map((each) => fromJson(schema(update), each)));
    return { ...result, position: Number(sender.position) };
  },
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

for await (const line of createInterface({ input: process.stdin })) {
  const command: Command = JSON.parse(line);
  let reply;
  try {
    reply = { result: (await operations[command.op](command)) ?? null };
  } catch (error) {
    reply = error instanceof SoukError
      ? { error: { ...error, message: error.message, outcome_unknown: error.outcomeUnknown, typed: error.reason === "INSUFFICIENT_STOCK" } }
      : { invalid: String(error) };
  }
  console.log(JSON.stringify(reply, (_, value) =>
    isMessage(value) ? toJson(schema(value.$typeName.replace("souk.v1.", "")), value) : value));
}
