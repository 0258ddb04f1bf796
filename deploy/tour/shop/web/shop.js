// SPDX-License-Identifier: Apache-2.0
// The home page, the product page, and the choice of a page by the URL.
import { equals, identify, recommendPage, record, search } from "./api.js";
import { addButton, cartLines, cartPage, showCount } from "./cart.js";
import { searchPage } from "./search.js";
import { amount, attribute, element, grid, link, picture, price, show, variant, warn } from "./view.js";

/** @typedef {import("./api.js").Json} Json */

const SHELF = { count: 6, attributes: ["image"] };
const VARIED = { ...SHELF, diversity: { attribute: "category", groupItemsMax: 1 } };

/** @type {(title: string, response: Json) => HTMLElement | undefined} */
const shelf = (title, response) => response.items && element("section", {}, element("h2", {}, title), grid(response, addButton));

/**
 * One call fills the page, so no product appears twice. None is sold out or already in the cart.
 * @type {(...placements: Json[]) => Promise<Json[]>}
 */
const fill = async (...placements) =>
  (await recommendPage({ placements, cart: cartLines().map((line) => line.skuId) })).placements;

async function homePage() {
  const [[yours, trending, arrivals], all] = await Promise.all([
    fill({ placement: "for-you", ...VARIED }, { placement: "trending", ...VARIED }, { placement: "new", ...VARIED }),
    search({ facets: ["category"], count: 1 })]);
  const categories = (all.facets[0].values ?? []).slice(0, 10);
  show(
    element("nav.chips", {}, element("a", { href: link({ q: "" }) }, "All products"),
      categories.map(({ value }) => element("a", { href: link({ q: "", category: value }) }, value))),
    shelf("For you", yours), shelf("Trending", trending), shelf("New arrivals", arrivals));
}

/**
 * Links to all variants of the SKU's product, also if the SKU is sold out and so has no `item`.
 * @type {(sku: string, item?: Json) => Promise<HTMLElement | false>}
 */
async function variantChooser(sku, item) {
  /** @type {(filter: string) => Promise<Json[]>} */
  const list = async (filter) =>
    (await search({ filter, separateVariants: true, count: 200, stock: { mode: "STOCK_MODE_NONE" } })).items ?? [];
  const { productId } = item ?? (await list(equals("sku_id", sku)))[0] ?? {};
  const variants = productId ? await list(equals("product_id", productId)) : [];
  variants.sort((a, b) => amount(a.price) - amount(b.price) || a.skuId.localeCompare(b.skuId, "en", { numeric: true }));
  return variants.length > 1 && element("nav.chips.variants", { ariaLabel: "Variants" }, variants.map((each) =>
    element("a", { href: link({ sku: each.skuId }), ariaCurrent: each.skuId === sku ? "true" : null },
      variant(each) ?? each.name ?? each.skuId, each.stock?.inStock ? price(each) : element("div.alert", {}, "Sold out"))));
}

/** @type {(state: Json) => Promise<void>} */
async function productPage({ sku, from }) {
  history.replaceState(null, "", link({ sku })); // a reload is not a second click
  const [[found, together, similar]] = await Promise.all([
    fill({ placement: "search", filter: equals("sku_id", sku), attributes: ["image", "description"] },
      { placement: "also-bought", seeds: [sku], ...VARIED }, { placement: "similar", seeds: [sku], ...SHELF }),
    record(from ? "CLICK" : "VIEW", { skuId: sku, answerId: from })]);
  const item = found.items?.[0];
  const bought = together.items?.some(({ reasons }) => reasons && !reasons[0].fallback);
  const chooser = await variantChooser(sku, item);
  show(
    item ? element("div.product", {}, picture(item), element("div", {}, element("h1", {}, item.name ?? sku), price(item),
      element("p", {}, attribute(item, "description")), chooser || element("p", {}, variant(item)), addButton(item)))
      : [element("h1", {}, `This ${chooser ? "variant" : "product"} is not in stock`), chooser],
    shelf(bought ? "Others also bought" : "More from the shop", together), shelf("You may also like", similar));
}

// The back button must not show a stored page with old stock.
addEventListener("pageshow", (event) => event.persisted && location.reload());
try {
  const state = Object.fromEntries(new URLSearchParams(location.search));
  document.querySelector("input").value = state.q ?? "";
  showCount();
  await identify();
  await ("cart" in state ? cartPage() : "sku" in state ? productPage(state) : "q" in state ? searchPage(state) : homePage());
} catch (error) {
  warn(error.message);
}
