// SPDX-License-Identifier: Apache-2.0
// The parts that pages share. Names and queries are added as text, never as HTML.
import { iconFor } from "./icons.js";

/** @typedef {import("./api.js").Json} Json */

const REASONS = {
  REASON_KIND_SESSION_NEIGHBOURS: "Shoppers like you viewed this",
  REASON_KIND_POPULAR: "Popular",
  REASON_KIND_ALSO_BOUGHT: "Customers also bought this",
  REASON_KIND_THEN_BOUGHT: "Often bought together",
  REASON_KIND_RECENTLY_VIEWED: "You viewed this",
  REASON_KIND_SIMILAR: "A similar product",
  REASON_KIND_SIMILAR_WORDS: "A similar product",
  REASON_KIND_TRENDING: "Trending",
  REASON_KIND_NEW: "New in the shop",
};

/** @type {(tag: string, properties: Json, ...children: any[]) => HTMLElement} */
export function element(tag, properties, ...children) {
  const [name, ...classes] = tag.split(".");
  const node = Object.assign(document.createElement(name), properties);
  node.classList.add(...classes);
  node.append(...children.flat().filter(Boolean));
  return node;
}

/** @type {(...children: any[]) => void} */
export const show = (...children) => document.querySelector("main").replaceChildren(...children.flat().filter(Boolean));

/** @type {(message: string) => void} */
export function warn(message) {
  document.querySelector("#error").textContent = message;
}

/** @type {(parameters: Json) => string} */
export const link = (parameters) =>
  `?${new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== undefined))}`;

/** @type {(money?: Json) => number} */
export const amount = (money) => Number(money?.units ?? 0) + (money?.nanos ?? 0) / 1e9;

/** @type {(money: Json) => string} */
export const format = (money) => amount(money).toLocaleString(undefined, { style: "currency", currency: money.currency });

/** @type {(item: Json, name: string) => string | undefined} */
export const attribute = (item, name) => item.attributes?.find((each) => each.name === name)?.text;

/** @type {(item: Json) => Map<string, string>} */
export const optionsOf = (item) =>
  new Map(item.options?.map(({ name, text, number, flag }) => [name, text ?? number ?? (flag ? "yes" : "no")]));

/** @type {(item: Json) => string} */
export const variant = (item) => [...optionsOf(item)].map((option) => option.join(": ")).join(", ");

const SIZES = ["XXS", "XS", "S", "M", "L", "XL", "XXL", "3XL"];

/** @type {(a: string, b: string) => number} */
export const compareValues = (a, b) => SIZES.indexOf(a) - SIZES.indexOf(b) || a.localeCompare(b, "en", { numeric: true });

/**
 * A reduction is shown against the lowest price of the 30 days before it, as the EU requires.
 * @type {(item: Json) => HTMLElement}
 */
export function price(item) {
  const now = item.offer?.offeredPrice ?? item.price;
  const reduced = amount(item.priorPrice) > amount(now);
  return element("div.price", {}, element(reduced ? "b.alert" : "b", {}, now ? format(now) : "Price on request"), " ",
    reduced && element("s", { title: "Lowest price in the 30 days before" }, format(item.priorPrice)),
    item.offer?.personalized && element("small", {}, "Your personal price"));
}

/** @type {(item: Json) => HTMLElement} */
export function picture(item) {
  const src = attribute(item, "image");
  if (src) return element("img.picture", { src, alt: "", loading: "lazy" });
  const { icon, tint } = iconFor(`${item.name ?? item.skuId} ${variant(item)}`);
  return element("div.picture", { style: `--tint: ${tint}`, ariaHidden: "true" }, icon);
}

/**
 * The items of one response. Their links carry its id, so that reports credit the placement.
 * @type {(response: Json, action: (item: Json, answerId: string) => HTMLElement) => HTMLElement}
 */
export const grid = ({ items = [], answerId }, action) => element("div.grid", {}, items.map((item) =>
  element("article.card", {},
    element("a", { href: link({ sku: item.skuId, from: answerId }) }, picture(item), element("h3", {}, item.name ?? item.skuId)),
    item.options && element("div", {}, variant(item)),
    element("small", {}, item.partialMatch ? "Matches some of your words" : REASONS[item.reasons?.[0].kind] ?? (!item.reasons && "In stock")),
    element("div.row", {}, price(item), item.options
      ? element("a.choose", { href: link({ sku: item.skuId, from: answerId }) }, "Choose") : action(item, answerId)))));
