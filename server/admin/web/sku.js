// SPDX-License-Identifier: Apache-2.0
// One SKU: its fields, its levels by location, its forecasts and its ledger.
import { call, may, pager } from "./api.js";
import { levelsOf, skuLink } from "./catalog.js";
import { chart } from "./chart.js";
import { forecastChart, LEAD_DAYS, pastStock } from "./forecast.js";
import { attributeValue, count, dateTime, money, plural, words } from "./format.js";
import { card, columns, empty, facts, feed, figures, html, line, link, muted, otherFacts, small, switcher, table } from "./view.js";

const LEDGER_MAX = 1000;
const BUCKETS = { on_hand: "on hand", held: "held", committed: "committed", damaged: "damaged",
  quality_control: "in quality control", safety_stock: "safety stock", incoming: "incoming" };
const KNOWN = ["sku_id", "name", "state", "brand", "category_path", "price", "cost", "attributes", "options",
  "etag", "create_time", "update_time", "embedding", "list_prices", "additional_categories", "attribute_lists"];

const categories = (sku) => [sku.category_path, ...(sku.additional_categories ?? []).map((path) => path.names)]
  .filter((names) => names.length > 0).map((names) => names.join(" › ")).join("; ");

function attributes(sku) {
  const lists = new Map((sku.attribute_lists ?? []).map((list) => [list.name, list.values.join(" · ")]));
  const single = [...sku.options, ...sku.attributes.filter((each) => !lists.has(each.name))];
  return [...single.map((each) => [each.name, attributeValue(each)]), ...lists];
}

const description = (sku) => [
  html("h2", {}, sku.name || sku.sku_id),
  facts([["Id", sku.sku_id], ["State", words(sku.state, "SKU_STATE_")], ["Brand", sku.brand],
    ["Category", categories(sku)], ["Price", money(sku.price)], ["Cost", money(sku.cost)],
    ...attributes(sku), ...otherFacts(sku, KNOWN)]),
  line(may("SearchOrders") && link("stock/orders", { sku: sku.sku_id, show: "all" }, "Orders"),
    may("Recommend") && link("merchandising", { placement: "similar", seed: sku.sku_id }, "Similar items")),
];

const levelTable = (levels) => (levels.length === 0 ? empty("No stock levels") : table(
  ["Location", "#On hand", "#Held", "#Committed", "#Incoming", "#Available"],
  levels.map((level) => [level.deficit > 0 ? `${level.location_id} (deficit of ${count(level.deficit)})` : level.location_id,
    ...["on_hand", "held", "committed", "incoming", "available"].map((key) => count(level[key]))])));

const priceTable = (prices) => table(["List", "#From units", "Valid", "#Price", "#Cost"], prices.map((each) => [
  each.competitor ? [muted("competitor "), each.competitor] : each.price_list || muted("every request"),
  count(each.min_quantity || 1),
  [each.start_time && `from ${dateTime(each.start_time)}`, each.end_time && `until ${dateTime(each.end_time)}`]
    .filter(Boolean).join(", ") || muted("always"),
  money(each.price), money(each.cost)]));

function movementRow(movement) {
  const changes = Object.entries(BUCKETS).flatMap(([key, label]) => {
    const change = (movement.after?.[key] ?? 0) - (movement.before?.[key] ?? 0);
    return change === 0 ? [] : `${change > 0 ? "+" : "−"}${count(Math.abs(change))} ${label}`;
  });
  return [
    dateTime(movement.occurred_time ?? movement.log_time),
    [movement.location_id, movement.to_location_id].filter(Boolean).join(" → "),
    [words(movement.reason, "STOCK_REASON_"), small(movement.reference)],
    changes.join(", "),
  ];
}

async function ledger(id, levels) {
  const source = pager("ListMovements", { sku_id: id, page_size: LEDGER_MAX }, "movements");
  const movements = await source.next(LEDGER_MAX);
  if (movements.length === 0) return empty("No movements");
  const points = pastStock(movements, (await levels).reduce((sum, level) => sum + level.available, 0));
  return [
    chart({ title: `All locations, ${source.done ? "" : "latest "}${plural(movements.length, "movement")}`, height: 150,
      start: points[0][0], end: points.at(-1)[0],
      series: [{ name: "available", color: "first", points, steps: true, area: true }] }),
    await feed(pager("ListMovements", { sku_id: id, page_size: 10 }, "movements"),
      { titles: ["Time", "Location", "Reason", "#Change"], row: movementRow, wanted: 10 }),
  ];
}

async function outlook(params) {
  const leadDays = Number(params.lead) || LEAD_DAYS;
  const all = await pager("ForecastStock", { sku_id: params.id, lead_time_days: leadDays }, "forecasts").next(LEDGER_MAX);
  const known = all.filter((each) => each.daily_demand > 0).sort((a, b) => b.daily_demand - a.daily_demand);
  const forecast = known.find((each) => each.location_id === params.location) ?? known[0];
  if (!forecast) return empty("No demand to forecast", "A forecast needs sales in the ledger before today.");
  const movements = await pager("ListMovements",
    { sku_id: params.id, location_id: forecast.location_id, page_size: LEDGER_MAX }, "movements").next(LEDGER_MAX);
  return [
    known.length > 1 && switcher("Location", known.map((each) =>
      [each.location_id, "stock/sku", { ...params, location: each.location_id }, each === forecast])),
    figures([["Demand per day", count(forecast.daily_demand), `from ${plural(forecast.observed_days, "day")}`],
      ["Days of cover", count(forecast.days_of_cover ?? 0)], ["Incoming", count(forecast.incoming)],
      ["Target stock", count(forecast.target_stock), `for a lead time of ${plural(leadDays, "day")}`],
      ["Reorder", count(forecast.reorder_quantity)]]),
    chart({ ...forecastChart(forecast, movements, leadDays), height: 210 }),
  ];
}

export function skuPage(params) {
  const { id = "" } = params;
  const page = html("div", { class: "stack" });
  const about = card("sku").load(async () => {
    const { sku } = await call("GetSku", { sku_id: id });
    const levels = levelsOf(id);
    about.after(card("levels", "Levels").load(async () => (sku.kit
      ? [muted("A kit has the stock of its parts."), sku.kit.parts?.map((part) => line(skuLink(part.sku_id)))]
      : levelTable(await levels))));
    if (sku.list_prices?.length > 0) page.append(card("prices", "List prices").load(async () => priceTable(sku.list_prices)));
    if (may("ForecastStock") && !sku.kit) page.append(card("forecast", "Forecast").load(() => outlook(params)));
    if (may("ListMovements") && !sku.kit) page.append(card("ledger", "Movements").load(() => ledger(id, levels)));
    return description(sku);
  });
  page.append(columns(about));
  return page;
}
