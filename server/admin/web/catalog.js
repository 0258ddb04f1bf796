// SPDX-License-Identifier: Apache-2.0
// What several pages show of SKUs and locations.
import { call, caller, pager } from "./api.js";
import { link, replace } from "./view.js";

const NAMES_PER_CALL = 20; // the ids have to fit into an address
const ROWS_MAX = 10000;
const unnamed = [];

async function fillNames() {
  while (unnamed.length > 0) {
    const batch = unnamed.splice(0, NAMES_PER_CALL);
    // Without names, the ids stay.
    const { skus } = await call("BatchGetSkus", { sku_ids: [...new Set(batch.map(([id]) => id))] })
      .catch(() => ({ skus: [] }));
    for (const [id, anchor] of batch) replace(anchor, skus.find((sku) => sku.sku_id === id)?.name || id);
  }
}

// Looks the name up if none is given.
export function skuLink(id, name) {
  const anchor = link("stock/sku", { id }, name || id);
  anchor.title = id;
  if (name === undefined && unnamed.push([id, anchor]) === 1) setTimeout(fillNames);
  return anchor;
}

export const levelsOf = (id) => pager("ListStockLevels", { sku_id: id, page_size: 1000 }, "levels").next(ROWS_MAX);

// For a form. A warehouse that is bound to locations has to name one of them.
export async function locationChoices() {
  if (caller.location_ids.length > 0) return caller.location_ids;
  const locations = await pager("ListLocations", { page_size: 1000 }, "locations").next(ROWS_MAX);
  return [["", "all"], ...locations.map((each) => each.location_id).sort()];
}
