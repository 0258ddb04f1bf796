// SPDX-License-Identifier: Apache-2.0
// The home page, the product page, and the choice of a page by the URL.
import { equals, identify, recommendPage, record, search } from "./api.js";
import { addButton, cartLines, cartPage, showCount } from "./cart.js";
import { variantChoosers } from "./choosers.js";
import { searchPage, searchWhileTyping } from "./search.js";
import { attribute, element, grid, link, picture, price, show, variant, warn } from "./view.js";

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
    search({ facets: ["category.next"], count: 1 })]);
  const categories = (all.facets[0].values ?? []).slice(0, 10);
  show(
    element("nav.chips", {}, element("a", { href: link({ q: "" }) }, "All products"),
      categories.map(({ value }) => element("a", { href: link({ q: "", category: value }) }, value))),
    shelf("For you", yours), shelf("Trending", trending), shelf("New arrivals", arrivals));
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
  const chooser = await variantChoosers(sku, item);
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
  searchWhileTyping(document.querySelector("input"), document.querySelector("#matches"));
  await ("cart" in state ? cartPage() : "sku" in state ? productPage(state) : "q" in state ? searchPage(state) : homePage());
} catch (error) {
  warn(error.message);
}
