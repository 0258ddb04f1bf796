// SPDX-License-Identifier: Apache-2.0
// Numbers, times and protobuf values as text.

export const DAY_MS = 86400e3;
/** @type {[number, string][]} */
const SPANS = [[DAY_MS, "day"], [3600e3, "hour"], [60e3, "minute"], [1e3, "second"]];

export const count = (value) => value.toLocaleString("en", { maximumFractionDigits: 1 });
export const decimal = (value) =>
  value.toLocaleString("en", { minimumFractionDigits: 2, maximumFractionDigits: 2 });
export const compact = (value) =>
  value.toLocaleString("en", { notation: "compact", maximumSignificantDigits: 3 });
export const percent = (fraction) => `${Math.round(fraction * 100)}%`;
export const plural = (number, noun) => `${count(number)} ${noun}${number === 1 ? "" : "s"}`;
export const latency = (ms) => (ms >= 1000 ? `${compact(ms / 1000)} s` : `${compact(ms)} ms`);

export function bytes(value) {
  const power = Math.min(4, Math.floor(Math.log2(value || 1) / 10));
  return `${count(value / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export const amount = (price) => price.units + price.nanos / 1e9;
export const money = (price) => (price?.currency ? amount(price).toLocaleString("en",
  { style: "currency", currency: price.currency, maximumFractionDigits: price.nanos % 1e7 ? 6 : 2 }) : "");

// In the browser's time zone.
export const dateTime = (time) => (time ? new Date(time).toLocaleString("sv").slice(0, 16) : "");
export const date = (time) => dateTime(time).slice(0, 10);

export function span(ms) {
  const [length, unit] = SPANS.find(([each]) => ms >= 2 * each) ?? SPANS.at(-1);
  return plural(Math.round(ms / length), unit);
}

export function relative(time) {
  const ms = Date.now() - Date.parse(time);
  return ms > -5000 && ms < 5000 ? "just now" : ms > 0 ? `${span(ms)} ago` : `in ${span(-ms)}`;
}

// "STOCK_REASON_RECEIPT" less its prefix is "receipt".
export const words = (name, prefix = "") =>
  String(name).replace(prefix, "").toLowerCase().replaceAll("_", " ");
export const title = (name, prefix) => words(name, prefix).replace(/^./, (first) => first.toUpperCase());

export const isDefault = (value) => !value || value.length === 0 || /^[A-Z_]+_UNSPECIFIED$/.test(value);

// The fields of a message that are set, except for the `known` ones.
export const otherFields = (message, known = []) =>
  Object.entries(message ?? {}).filter(([key, value]) => !known.includes(key) && !isDefault(value));

// Any value, for the fields that no page knows. Lists are cut after `most` items.
export function plain(value, most = 10) {
  if (Array.isArray(value)) {
    return value.slice(0, most).map((item) => plain(item, most)).join(typeof value[0] === "object" ? "; " : ", ") +
      (value.length > most ? ` and ${count(value.length - most)} more` : "");
  }
  if (typeof value !== "object") return value === true ? "yes" : String(value);
  if ("currency" in value && "nanos" in value) return money(value);
  return otherFields(value).map(([key, inner]) => `${words(key)}: ${plain(inner, most)}`).join(" · ");
}

// Of an ItemPrice in a redemption, whose totals have only the promotion's discount.
export const saving = ({ totals, offered_price: offered, list_price: list }) => (totals
  ? `${money(totals.discount)} off` : `${money(offered)} instead of ${money(list)}`);

export const attributeValue = (attribute) => String(attribute.text ?? attribute.number ?? attribute.flag ?? "");
