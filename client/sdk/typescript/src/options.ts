// SPDX-License-Identifier: Apache-2.0
// Reports options that would be ignored, for programs without a type checker.
import type { CallOptions, StreamOptions } from "./core.js";
import type { ClientOptions, Tls } from "./nodes.js";

const namesOf = <Options>(all: Record<keyof Options, 0>): string[] => Object.keys(all);
const NAMES = {
  client: namesOf<ClientOptions>({
    tls: 0, apiKey: 0, timeoutMs: 0, outageTimeoutMs: 0, stallTimeoutMs: 0, maxCalls: 0, interceptors: 0, strict: 0,
  }),
  tls: namesOf<Tls>({ authority: 0, certificate: 0, key: 0 }),
  call: namesOf<CallOptions>({ signal: 0, timeoutMs: 0 }),
  stream: namesOf<StreamOptions>({ signal: 0 }),
};
const WARNINGS_MAX = 100;
const warned = new Set<string>();

export function warnOnce(message: string): void {
  if (warned.has(message) || warned.size === WARNINGS_MAX) return;
  warned.add(message);
  process.emitWarning(message, "SoukWarning");
}

const normalize = (name: string): string => name.toLowerCase().replace(/[_-]|ms$/g, "");

/** Only warns, because the object may be shared with other code. */
export function checkOptions<Options extends object>(kind: keyof typeof NAMES, options: Options): Options {
  const known = NAMES[kind];
  if (typeof options !== "object") {
    warnOnce(`${kind} options are ignored unless they are an object with any of ${known.join(", ")}`);
    return options;
  }
  const unknown = Object.keys(options).filter((name) => !known.includes(name) && Reflect.get(options, name) !== undefined);
  const meant = unknown.map((name) => known.find((each) => normalize(each) === normalize(name) && !(each in options)));
  unknown.forEach((name, index) => {
    const advice = meant[index] ? `write ${meant[index]}` : `the options are ${known.join(", ")}`;
    warnOnce(`unknown ${kind} option ${name}; ${advice}`);
  });
  return options;
}
