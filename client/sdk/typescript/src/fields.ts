// SPDX-License-Identifier: Apache-2.0
// Protobuf-ES drops members that it does not know. Without a type checker, a misspelled etag would make a write unconditional.
import type { DescField, DescMessage, DescOneof } from "@bufbuild/protobuf";

const membersBySchema = new WeakMap<DescMessage, Map<string, DescField | DescOneof>>();

function membersOf(schema: DescMessage): Map<string, DescField | DescOneof> {
  const members = membersBySchema.get(schema) ?? new Map(schema.members.map((member) => [member.localName, member]));
  membersBySchema.set(schema, members);
  return members;
}

function advice(schema: DescMessage, name: string): string {
  const meant = schema.fields.find((field) => field.localName.toLowerCase() === name.replaceAll("_", "").toLowerCase());
  if (meant?.oneof) return `write ${meant.oneof.localName}: { case: "${meant.localName}", value }`;
  return meant ? `write ${meant.localName}` : `its fields are ${[...membersOf(schema).keys()].join(", ")}`;
}

function checkValue(field: DescField, value: unknown, path: string): void {
  if (field.fieldKind === "list" && !Array.isArray(value)) throw new TypeError(`${path} must be an array`);
  if (field.fieldKind === "message") checkFields(field.message, value, path);
  else if (field.message) {
    for (const [key, each] of Object.entries(value as object)) checkFields(field.message, each, `${path}[${key}]`);
  }
}

function checkOneof(oneof: DescOneof, given: { case?: string; value?: unknown }, path: string): void {
  const field = oneof.fields.find((each) => each.localName === given.case);
  if (field && given.value !== undefined) checkValue(field, given.value, `${path}.value`);
  else if (typeof given !== "object" || Object.values(given).some((each) => each !== undefined)) {
    throw new TypeError(`${path} must be { case, value } with one of ${oneof.fields.map((each) => each.localName).join(", ")}`);
  }
}

/** Throws a TypeError for a value that would not be sent. */
export function checkFields(schema: DescMessage, given: unknown, path = schema.name): void {
  if (Object.prototype.toString.call(given) !== "[object Object]") {
    throw new TypeError(`${path} must be an object with the fields of ${schema.typeName}`);
  }
  for (const [name, value] of Object.entries(given as object)) {
    if (value === undefined || value === null || name === "$typeName" || name === "$unknown") continue;
    const member = membersOf(schema).get(name);
    if (!member) throw new TypeError(`${path} has no field ${name}; ${advice(schema, name)}`);
    if (member.kind === "oneof") checkOneof(member, value, `${path}.${name}`);
    else checkValue(member, value, `${path}.${name}`);
  }
}
