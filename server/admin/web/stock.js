// SPDX-License-Identifier: Apache-2.0
// The catalogue, searched by words, ids, GTINs and aliases.
import { call, pager } from "./api.js";
import { levelsOf, skuLink } from "./catalog.js";
import { count, money, words } from "./format.js";
import { card, empty, feed, form, later, note, pill, small, table } from "./view.js";

const READ_AHEAD = 500;
const TITLES = ["SKU", "Brand", "Category", "#Price", "#Available"];

async function availability(sku) {
  if (sku.kit) return pill("", "kit");
  if (sku.tracking === "SKU_TRACKING_UNTRACKED") return pill("", "untracked");
  const units = (await levelsOf(sku.sku_id)).reduce((sum, level) => sum + Math.max(0, level.available), 0);
  return units > 0 ? count(units) : pill("bad", "sold out");
}

const row = (sku) => [
  [skuLink(sku.sku_id, sku.name), sku.state !== "SKU_STATE_ACTIVE" && [" ", pill("warn", words(sku.state, "SKU_STATE_"))],
    small(sku.name && sku.sku_id)],
  sku.brand, sku.category_path.join(" › "), money(sku.price), later(availability(sku)),
];

// A pager like those of api.js. ListSkus does not rank, so this reads ahead, and puts the SKU with that
// identifier first and then those with the words in their name.
function ranked(query, exact) {
  const matches = pager("ListSkus", { page_size: READ_AHEAD, query }, "skus");
  const inName = (sku) => query.toLowerCase().split(/\s+/).every((word) => sku.name.toLowerCase().includes(word));
  const waiting = exact ? [exact] : [];
  return { done: false, async next(wanted) {
    if (waiting.length < wanted && !matches.done) {
      const more = (await matches.next(READ_AHEAD)).filter((sku) => sku.sku_id !== exact?.sku_id);
      waiting.push(...more.sort((a, b) => inName(b) - inName(a) || a.name.localeCompare(b.name)));
    }
    this.done = matches.done && waiting.length <= wanted;
    return waiting.splice(0, wanted);
  } };
}

async function results(query = "") {
  // Most queries are not identifiers, and some are not even valid ones.
  const exact = query && (await call("ResolveIdentifier", { identifier: query }).catch(() => null))?.sku;
  const none = query ? empty(`No SKU matches “${query}”`, "Try fewer words, or the beginning of one.")
    : empty("The catalogue is empty", "Load one with souk import.");
  return feed(ranked(query, exact), { titles: TITLES, row, none }).catch((error) => {
    if (!exact) throw error; // searching needs feature level 3, and identifiers do not
    return [table(TITLES, [row(exact)]), note(error.message)];
  });
}

export const searchPage = (params) => card("catalogue", "",
  form("stock", params, "Search", [["q", "Name, brand, category, id or GTIN", { type: "search" }]]),
).load(() => results(params.q?.trim()));
