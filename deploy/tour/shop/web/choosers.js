// SPDX-License-Identifier: Apache-2.0
// The product page's choosers, one for each option.
import { equals, search } from "./api.js";
import { compareValues, element, link, optionsOf } from "./view.js";

/** @typedef {import("./api.js").Json} Json */
/** @typedef {{skuId: string, inStock: boolean, options: Map<string, string>}} Variant */

/**
 * Each value leads to the variant that keeps most of the other choices, and then to one in stock.
 * @type {(name: string, variants: Variant[], current?: Variant) => HTMLElement}
 */
function chooser(name, variants, current) {
  /** @type {(each: Variant) => number} */
  const fit = (each) => 2 * [...each.options].filter(([key, value]) => current?.options.get(key) === value).length + Number(each.inStock);
  const values = [...new Set(variants.map((each) => each.options.get(name)))].filter(Boolean).sort(compareValues);
  return element("nav.chips.variants", { ariaLabel: name }, element("b", {}, name), values.map((value) => {
    const [target] = variants.filter((each) => each.options.get(name) === value).sort((a, b) => fit(b) - fit(a));
    return element("a", { href: link({ sku: target.skuId }), ariaCurrent: current?.options.get(name) === value ? "true" : null },
      value, !target.inStock && element("small.alert", {}, " sold out"));
  }));
}

/**
 * It also works if the SKU is sold out and so has no `item`. Variants without options are chosen by their id.
 * @type {(sku: string, item?: Json) => Promise<HTMLElement | false>}
 */
export async function variantChoosers(sku, item) {
  /** @type {(filter: string) => Promise<Json[]>} */
  const list = async (filter) => (await search({ filter, separateVariants: true, soldOutLast: true, count: 200 })).items ?? [];
  const { productId } = item ?? (await list(equals("sku_id", sku)))[0] ?? {};
  const variants = (productId ? await list(equals("product_id", productId)) : []).map((each) => ({
    skuId: each.skuId,
    inStock: Boolean(each.stock?.inStock),
    options: each.options ? optionsOf(each) : new Map([["Variant", each.skuId]]),
  }));
  const names = new Set(variants.flatMap((each) => [...each.options.keys()]));
  const current = variants.find((each) => each.skuId === sku);
  return variants.length > 1 && element("div", {}, [...names].map((name) => chooser(name, variants, current)));
}
