// SPDX-License-Identifier: Apache-2.0
// Calls to Souk, with the publishable key, and to the shop's own backend.

/** @typedef {Record<string, any>} Json A message in proto3 JSON, which omits empty fields. */

/** @type {{key: string, urls: string[]}} */
const config = await (await fetch("config.json")).json();

/**
 * Fails with `reason` set to Souk's. UNAVAILABLE means that the outcome is unknown.
 * @type {(url: string, body: Json, options?: {headers?: Json, timeoutMs?: number}) => Promise<Json>}
 */
export async function post(url, body, { headers = {}, timeoutMs = 60_000 } = {}) {
  const response = await fetch(url, {
    method: "POST",
    headers: { "Content-Type": "application/json", ...headers },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(timeoutMs),
  }).catch(() => null);
  const result = await response?.json().catch(() => null);
  if (!result || response.status >= 500) {
    throw Object.assign(new Error("The shop did not respond. Please try again."), { reason: "UNAVAILABLE" });
  }
  if (response.ok) return result;
  const reason = result.reason ?? result.details?.[0].debug.reason;
  throw Object.assign(new Error(result.message ?? `The request failed (${reason}).`), { reason });
}

/**
 * Tries the nodes in turn. Every call here is safe to repeat.
 * @type {(method: string, request: Json, node?: number) => Promise<Json>}
 */
async function call(method, request, node = 0) {
  try {
    const options = { headers: { Authorization: `Bearer ${config.key}` }, timeoutMs: 5000 };
    return await post(`${config.urls[node]}/souk.v1.${method}`, request, options);
  } catch (error) {
    if (error.reason !== "UNAVAILABLE" || node + 1 >= config.urls.length) throw error;
    return call(method, request, node + 1);
  }
}

export let visitorId = "";

/** The id is stored per key, because another cluster would not accept its signature. */
export async function identify() {
  visitorId = localStorage[`visitor:${config.key}`] ??= (await call("KeyService/CreateVisitor", {})).visitorId;
}

/** @type {(request: Json) => Promise<Json>} */
export const search = (request) => call("RecommendService/Recommend", { visitorId, placement: "search", ...request });

/** @type {(request: Json) => Promise<Json>} */
export const recommendPage = (request) => call("RecommendService/RecommendPage", { visitorId, ...request });

/**
 * A lost event must not break the page.
 * @type {(kind: string, fields: Json) => Promise<unknown>}
 */
export function record(kind, fields) {
  const event = { eventId: crypto.randomUUID(), visitorId, kind: `EVENT_KIND_${kind}`, ...fields };
  return call("EventService/RecordEvents", { events: [event] }).catch(console.warn);
}

/**
 * A condition of a filter, in which the value stays text.
 * @type {(field: string, value: string) => string}
 */
export const equals = (field, value) => `${field} = "${value.replace(/["\\]/g, "\\$&")}"`;
