// SPDX-License-Identifier: Apache-2.0
// Protobuf-ES drops members that it does not know. Without a type checker, a misspelled etag would make a write unconditional.
import type { DescField, DescMessage, DescOneof } from "@bufbuild/protobuf";

import { warnOnce } from "./options.js";

const membersBySchema = new WeakMap<DescMessage, Map<string, DescField | DescOneof>>();

function membersOf(schema: DescMessage): Map<string, DescField | DescOneof> {
  const members = membersBySchema.get(schema) ?? new Map(schema.members.map((member) => [member.localName, member]));
  membersBySchema.set(schema, members);
  return members;
}

const normalize = (name: string): string => name.toLowerCase().replace(/[_-]/g, "");

/**
 * Whether at most `edits` typos turn one name into the other. `length` is that of the field's name: in a short one, a
 * changed or added letter tends to make another word, as in cost and lost, or model and mode.
 */
function within(a: string, b: string, edits: number, length: number): boolean {
  if (a === b) return true;
  if (edits === 0 || Math.abs(a.length - b.length) > edits) return false;
  if (a[0] === b[0]) return within(a.slice(1), b.slice(1), edits, length);
  const after = (ofA: number, ofB: number) => within(a.slice(ofA), b.slice(ofB), edits - 1, length);
  return after(0, 1) || ((length > 4 || a === "s") && after(1, 0)) || (length > 7 && after(1, 1))
    || (a[0] === b[1] && a[1] === b[0] && after(2, 2));
}

function isAbsent(member: DescField | DescOneof, given: object): boolean {
  const oneof = member.kind === "oneof" ? member : member.oneof;
  const value = oneof ? Reflect.get(given, oneof.localName)?.case : Reflect.get(given, member.localName);
  return value === undefined || value === null;
}

/** Finds the closest field. A longer name may have more typos, and one of up to three letters none. */
function nearest(schema: DescMessage, name: string): DescField | DescOneof | undefined {
  const written = normalize(name);
  for (const [edits, lengthMin] of [0, 4, 12].entries()) {
    const found = [...schema.fields, ...schema.oneofs].find(
      ({ localName }) => localName.length >= lengthMin && within(written, normalize(localName), edits, localName.length));
    if (found) return found;
  }
  return undefined;
}

function checkUnknown(schema: DescMessage, given: object, name: string, strict: boolean, path: string): void {
  const meant = nearest(schema, name);
  if (meant && isAbsent(meant, given)) {
    const oneof = meant.kind === "field" && meant.oneof;
    const spelling = oneof ? `${oneof.localName}: { case: "${meant.localName}", value }` : meant.localName;
    throw new TypeError(`${path} has no field ${name}; write ${spelling}`);
  }
  const fields = `its fields are ${[...membersOf(schema).keys()].join(", ")}`;
  if (strict) throw new TypeError(`${path} has no field ${name}; ${fields}`);
  warnOnce(`${schema.name} has no field ${name}, so it is not sent; ${fields}`);
}

function checkValue(field: DescField, value: unknown, strict: boolean, path: string): void {
  if (field.fieldKind === "list" && !Array.isArray(value)) throw new TypeError(`${path} must be an array`);
  if (field.fieldKind === "message") checkFields(field.message, value, strict, path);
  else if (field.message) {
    for (const [key, each] of Object.entries(value as object)) checkFields(field.message, each, strict, `${path}[${key}]`);
  }
}

function checkOneof(oneof: DescOneof, given: { case?: string; value?: unknown }, strict: boolean, path: string): void {
  const field = oneof.fields.find((each) => each.localName === given.case);
  if (field && given.value !== undefined) checkValue(field, given.value, strict, `${path}.value`);
  else if (typeof given !== "object" || Object.values(given).some((each) => each !== undefined)) {
    throw new TypeError(`${path} must be { case, value } with one of ${oneof.fields.map((each) => each.localName).join(", ")}`);
  }
}

/** Throws a TypeError for a misspelled field or a value of the wrong shape. Other members warn, unless `strict`. */
export function checkFields(schema: DescMessage, given: unknown, strict: boolean, path = schema.name): void {
  if (Object.prototype.toString.call(given) !== "[object Object]") {
    throw new TypeError(`${path} must be an object with the fields of ${schema.typeName}`);
  }
  for (const [name, value] of Object.entries(given as object)) {
    if (value === undefined || value === null || name === "$typeName" || name === "$unknown") continue;
    const member = membersOf(schema).get(name);
    if (!member) checkUnknown(schema, given as object, name, strict, path);
    else if (member.kind === "oneof") checkOneof(member, value, strict, `${path}.${name}`);
    else checkValue(member, value, strict, `${path}.${name}`);
  }
}
