// SPDX-License-Identifier: Apache-2.0
// What the generated table says about a method, and how that applies to its messages.
import { randomUUID } from "node:crypto";

import { clone, create, type DescMessage, type MessageInitShape, type MessageShape } from "@bufbuild/protobuf";

import { itemFailures, itemsFailed } from "./error.js";
import { checkFields } from "./fields.js";
import type { ItemStatus } from "./gen/v1.js";

export interface Method<I extends DescMessage = DescMessage, O extends DescMessage = DescMessage> {
  path: string;
  request: I;
  response: O;
  key: string;
  keyList: string;
  failures: string;
}

type Fields = Record<string, unknown>;

/** A random UUID with the time and the version 7 in place of its first bits. */
function uuid7(): string {
  const time = Date.now().toString(16).padStart(12, "0");
  return `${time.slice(0, 8)}-${time.slice(8)}-7${randomUUID().slice(15)}`;
}

/** Always a new message, so that the caller's own never gets a key or a token. */
export function build<I extends DescMessage>(schema: I, given: MessageInitShape<I>, strict: boolean): MessageShape<I> {
  checkFields(schema, given, strict);
  return clone(schema, create(schema, given));
}

export function addKeys(method: Method, request: Fields): void {
  if (!method.key) return;
  for (const holder of method.keyList ? (request[method.keyList] as Fields[]) : [request]) {
    holder[method.key] ||= uuid7();
  }
}

export function checkItems(method: Method, response: Fields): void {
  if (!method.failures) return;
  const results = response[method.failures] as { index?: number; status?: ItemStatus }[];
  const failures = results.flatMap((result, position) => itemFailures(result.index ?? position, result.status));
  if (failures.length > 0) throw itemsFailed(failures, response);
}
