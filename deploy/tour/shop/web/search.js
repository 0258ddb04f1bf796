// SPDX-License-Identifier: Apache-2.0
// Result and category pages. Their state is in the URL.
import { equals, record, search } from "./api.js";
import { addButton } from "./cart.js";
import { compareValues, element, format, grid, link, price, show } from "./view.js";

/** @typedef {import("./api.js").Json} Json */

const PAGE_SIZE = 24;
const FACETS = { "options.size": "Size", "options.Size": "Size", "options.colour": "Colour", "options.Color": "Colour", brand: "Brand" };
const FACET_VALUES_SHOWN = 10;
const SORTS = { relevance: "Best match", newest: "Newest", price: "Lowest price", "-price": "Highest price" };
const TYPING_PAUSE_MS = 150;

/** @type {(state: Json, field: string) => string[]} */
const selection = (state, field) => state[field]?.split("\n") ?? [];

/** @type {(state: Json, label: string, count?: number, current?: boolean) => HTMLElement} */
const choice = (state, label, count, current) =>
  element("a.row", { href: link({ ...state, offset: undefined }), ariaCurrent: current ? "true" : null },
    label, count !== undefined && element("small", {}, String(count)));

/**
 * A click adds a value to the selection, and a second one removes it.
 * @type {(state: Json, facet: Json) => HTMLElement | false}
 */
function facetList(state, { field, values = [] }) {
  const selected = selection(state, field);
  const shown = [...new Set([...values.slice(0, FACET_VALUES_SHOWN).map(({ value }) => value), ...selected])];
  if (field !== "brand") shown.sort(compareValues);
  return shown.length > 0 && element("nav", { id: FACETS[field].toLowerCase() }, element("h2", {}, FACETS[field]), shown.map((value) => {
    const current = selected.includes(value);
    const next = current ? selected.filter((each) => each !== value) : [...selected, value];
    const count = values.find((each) => each.value === value)?.count ?? 0;
    return choice({ ...state, [field]: next.join("\n") || undefined }, value, count, current);
  }));
}

/**
 * The selected category, which leads back to its parent, and those below it.
 * @type {(state: Json, facet: Json) => HTMLElement | false}
 */
function categoryList(state, { values = [] }) {
  const path = state.category?.split(" > ") ?? [];
  return path.length + values.length > 0 && element("nav", { id: "category" }, element("h2", {}, "Category"),
    path.length > 0 && choice({ ...state, category: path.slice(0, -1).join(" > ") || undefined }, `‹ ${path.at(-1)}`, undefined, true),
    values.map(({ value, count }) => choice({ ...state, category: value }, value.split(" > ").at(-1), count)));
}

/**
 * Shows the best matches below the search box. A response to an earlier text is dropped.
 * @type {(input: HTMLInputElement, list: HTMLElement) => void}
 */
export function searchWhileTyping(input, list) {
  input.addEventListener("input", async () => {
    const query = input.value;
    await new Promise((resolve) => { setTimeout(resolve, TYPING_PAUSE_MS); });
    if (query !== input.value) return;
    const found = query.trim() ? await search({ query, count: 6 }).catch(() => null) : null;
    if (query !== input.value) return;
    list.replaceChildren(...(found?.items ?? []).map((item) =>
      element("a.row", { href: link({ sku: item.skuId, from: found.answerId }) }, item.name ?? item.skuId, price(item))));
  });
}

/** @type {(state: Json) => Promise<void>} */
export async function searchPage(state) {
  const query = state.q.trim();
  const offset = Math.max(0, parseInt(state.offset) || 0);
  const filter = ["category", ...Object.keys(FACETS)].filter((field) => state[field])
    .map((field) => `(${selection(state, field).map((value) => equals(field, value)).join(" OR ")})`).join(" AND ");
  const found = await search({ query, filter, facets: ["category.next", "price", ...Object.keys(FACETS)], multiSelect: true,
    offset, sort: state.sort, count: PAGE_SIZE, attributes: ["image"] });
  const [categories, { ranges = [] }, ...facets] = found.facets;
  const prices = ranges.map(({ min, max }) => ` · ${[...new Set([format(min), format(max)])].join(" to ")}`);
  const corrected = (found.corrections ?? []).map(({ word, correction }) => ` · “${correction}” instead of “${word}”`);
  const onchange = ({ target }) => location.assign(link({ ...state, offset: undefined, sort: target.value }));
  show(element("div.search", {},
    element("aside", {}, categoryList(state, categories), facets.map((facet) => facetList(state, facet))),
    element("div", {},
      element("div.row", {},
        element("div", {},
          element("h1", {}, query ? `Results for “${query}”` : state.category ?? "All products"),
          element("small", { id: "total" }, `${found.total} ${found.total === 1 ? "product" : "products"} in stock`, prices, corrected)),
        element("select", { ariaLabel: "Sort", onchange }, Object.entries(SORTS).map(([value, label]) =>
          element("option", { value, selected: value === state.sort }, label)))),
      grid(found, addButton),
      element("nav.chips", {},
        offset > 0 && element("a", { href: link({ ...state, offset: offset - PAGE_SIZE }) }, "Previous"),
        offset + PAGE_SIZE < found.total && element("a", { href: link({ ...state, offset: offset + PAGE_SIZE }) }, "Next")))));
  if (query && Object.keys(state).length === 1) record("SEARCH", { detail: query });
}
