// SPDX-License-Identifier: Apache-2.0
// Result and category pages. Their state is in the URL.
import { equals, record, search } from "./api.js";
import { addButton } from "./cart.js";
import { element, grid, link, show } from "./view.js";

/** @typedef {import("./api.js").Json} Json */

const PAGE_SIZE = 24;
const FACETS = { category: "Category", brand: "Brand" };
const SORTS = { relevance: "Best match", price: "Lowest price", "-price": "Highest price" };

/**
 * A click selects a value, and a second one clears it.
 * @type {(state: Json, facet: Json) => HTMLElement | false}
 */
function facetList(state, { field, values = [] }) {
  const selected = state[field];
  const shown = values.filter(({ value }, index) => index < 10 || value === selected);
  if (selected && shown.length === 0) shown.push({ value: selected, count: 0 });
  return shown.length > 0 && element("nav", { id: field }, element("h2", {}, FACETS[field]), shown.map(({ value, count }) =>
    element("a.row", {
      href: link({ ...state, offset: undefined, [field]: value === selected ? undefined : value }),
      ariaCurrent: value === selected ? "true" : null,
    }, value, element("small", {}, String(count)))));
}

/** @type {(state: Json) => Promise<void>} */
export async function searchPage(state) {
  const query = state.q.trim();
  const offset = Math.max(0, parseInt(state.offset) || 0);
  const facets = Object.keys(FACETS);
  const filter = facets.filter((field) => state[field]).map((field) => equals(field, state[field])).join(" AND ");
  const found = await search({ query, filter, facets, offset, sort: state.sort, count: PAGE_SIZE, attributes: ["image"] });
  const corrected = (found.corrections ?? []).map(({ word, correction }) => ` · “${correction}” instead of “${word}”`);
  const onchange = ({ target }) => location.assign(link({ ...state, offset: undefined, sort: target.value }));
  show(element("div.search", {},
    element("aside", {}, found.facets.map((facet) => facetList(state, facet))),
    element("div", {},
      element("div.row", {},
        element("div", {},
          element("h1", {}, query ? `Results for “${query}”` : state.category ?? state.brand ?? "All products"),
          element("small", { id: "total" }, `${found.total} ${found.total === 1 ? "product" : "products"} in stock`, corrected)),
        element("select", { ariaLabel: "Sort", onchange }, Object.entries(SORTS).map(([value, label]) =>
          element("option", { value, selected: value === state.sort }, label)))),
      grid(found, addButton),
      element("nav.chips", {},
        offset > 0 && element("a", { href: link({ ...state, offset: offset - PAGE_SIZE }) }, "Previous"),
        offset + PAGE_SIZE < found.total && element("a", { href: link({ ...state, offset: offset + PAGE_SIZE }) }, "Next")))));
  if (query && Object.keys(state).length === 1) record("SEARCH", { detail: query });
}
