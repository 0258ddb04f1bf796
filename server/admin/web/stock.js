// SPDX-License-Identifier: Apache-2.0
// One SKU: its levels by location, and its ledger as a chart and a table.
import { call } from "./api.js";
import { chart } from "./chart.js";
import { count, html, note, panel, table, words } from "./view.js";

const show = panel("stock");
const PAGE_SIZE = 1000;
const MOVEMENTS_SHOWN = 4;
const BUCKETS = { on_hand: "on hand", held: "held", committed: "committed", damaged: "damaged",
  quality_control: "in quality control", safety_stock: "safety stock", incoming: "incoming" };

async function allLevels(skuId) {
  const levels = [];
  let token = "";
  do {
    const page = await call("ListStockLevels",
      { sku_id: skuId, page_size: PAGE_SIZE, page_token: token });
    levels.push(...page.levels);
    token = page.next_page_token;
  } while (token);
  return levels;
}

// Totals over all locations: starts from the current levels and undoes the movements.
function balances(levels, newestFirst) {
  const state = new Map(levels.map((level) => [level.location_id, level]));
  const point = (time) => [...state.values()].reduce(([, onHand, reserved], level) => [time,
    onHand + (level?.on_hand ?? 0), reserved + (level?.held ?? 0) + (level?.committed ?? 0),
  ], [time, 0, 0]);
  const points = [point(Math.max(Date.now(), Date.parse(newestFirst[0].log_time)))];
  for (const movement of newestFirst) {
    points.push(point(Date.parse(movement.log_time)));
    state.set(movement.location_id, movement.before);
    if (movement.to_location_id) state.set(movement.to_location_id, movement.to_before);
  }
  return points.reverse();
}

function movementRow(movement) {
  const changes = Object.entries(BUCKETS).flatMap(([key, title]) => {
    const change = (movement.after?.[key] ?? 0) - (movement.before?.[key] ?? 0);
    return change === 0 ? [] : `${change > 0 ? "+" : "−"}${count(Math.abs(change))} ${title}`;
  });
  return [
    new Date(movement.log_time).toLocaleString("sv"),
    [movement.location_id, movement.to_location_id].filter(Boolean).join(" → "),
    [words(movement.reason, "STOCK_REASON_"), movement.reference].filter(Boolean).join(" · "),
    changes.join(", "),
  ];
}

export const showStock = (skuId) => show(async (width) => {
  if (!skuId) return [note("Enter a SKU to see its levels and movements.")];
  const [{ sku }, levels, ledger] = await Promise.all([
    call("GetSku", { sku_id: skuId }), allLevels(skuId),
    call("ListMovements", { sku_id: skuId, page_size: PAGE_SIZE }),
  ]);
  const { movements } = ledger;
  const scope = `${ledger.next_page_token ? "latest " : ""}${count(movements.length)} movements`;
  return [
    html("h3", {}, sku.name || sku.sku_id),
    movements.length > 0 && chart({ title: `All locations, ${scope}`, width, height: 130,
      names: ["on hand", "reserved"], points: balances(levels, movements), steps: true }),
    levels.length === 0 ? note("No stock levels.") : table(
      ["Location", "#On hand", "#Held", "#Committed", "#Incoming", "#Available"],
      levels.map((level) => [level.location_id, ...["on_hand", "held", "committed", "incoming",
        "available"].map((key) => count(level[key]))])),
    movements.length > 0 && table(["Latest movements", "Location", "Reason", "#Change"],
      movements.slice(0, MOVEMENTS_SHOWN).map(movementRow)),
  ];
});
