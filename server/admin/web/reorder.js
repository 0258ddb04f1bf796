// SPDX-License-Identifier: Apache-2.0
// What to reorder, most urgent first. The node scans the whole catalogue, page by page.
import { call } from "./api.js";
import { locationChoices } from "./catalog.js";
import { sparkline } from "./chart.js";
import { forecastChart, LEAD_DAYS } from "./forecast.js";
import { count, percent, plural } from "./format.js";
import { card, empty, form, html, later, link, meter, note, paged, pill, replace, small, table } from "./view.js";

const PATH = "stock/reorder";
const ITEMS_MAX = 10000;
const MOVEMENTS_MAX = 200; // for a row's chart
const KEPT_MS = 60000;
let last = null; // so that turning a page does not scan again

async function scan(request, content, turned) {
  const key = JSON.stringify(request);
  if (turned && last?.key === key && Date.now() - last.time < KEPT_MS) return last;
  const items = [];
  let page = { next_page_token: "" };
  do {
    page = await call("ReviewStock", { ...request, page_token: page.next_page_token });
    items.push(...page.items);
    if (!content.isConnected) return { items: [] };
    replace(content, note(`Scanning the catalogue: ${percent(page.progress)}`), meter(page.progress));
  } while (page.next_page_token && items.length < ITEMS_MAX);
  const cover = ({ reorder }) => reorder.days_of_cover ?? Infinity;
  items.sort((a, b) => cover(a) - cover(b) || b.reorder.daily_demand - a.reorder.daily_demand);
  last = { key, time: Date.now(), items, progress: page.next_page_token ? page.progress : 1 };
  return last;
}

async function rowChart(forecast, leadDays) {
  const { movements } = await call("ListMovements",
    { sku_id: forecast.sku_id, location_id: forecast.location_id, page_size: MOVEMENTS_MAX });
  return sparkline({ ...forecastChart(forecast, movements, leadDays), levels: [], height: 36 }, 220);
}

function coverCell({ days_of_cover: days, available }, leadDays) {
  if (available <= 0) return pill("bad", "sold out");
  return days === undefined ? "" : pill(days < leadDays ? "warn" : "", plural(days, "day"));
}

const row = ({ sku_id: id, name, location_id: location, reorder }, leadDays) => [
  [link("stock/sku", { id, location, lead: leadDays }, name || id), small(`${id} · ${location}`)],
  later(rowChart(reorder, leadDays)), coverCell(reorder, leadDays),
  ...["daily_demand", "available", "incoming", "target_stock"].map((key) => count(reorder[key])),
  html("b", {}, count(reorder.reorder_quantity)),
];

export function reorderPage(params) {
  const leadDays = Number(params.lead) || LEAD_DAYS;
  const request = { kind: "STOCK_REVIEW_KIND_REORDER", page_size: 1000, location_id: params.location, lead_time_days: leadDays };
  return [
    card("filter").load(async () => form(PATH, { ...params, lead: leadDays }, "Show", [
      ["location", "Location", await locationChoices()],
      ["lead", "Lead time in days", { type: "number", min: 1, max: 365, required: true }]])),
    card("reorder", "To reorder").load(async (content) => {
      const { items, progress } = await scan(request, content, Boolean(params.page));
      if (items.length === 0) return empty("Nothing to reorder", `No level with recent demand is below its target for ${plural(leadDays, "day")}.`);
      return [
        progress < 1 && html("p", { class: "warn" },
          `The list ends at ${count(items.length)} items, ${percent(progress)} into the catalogue. Choose a location.`),
        paged(items, PATH, params, (shown) => table(
          ["SKU", "Stock and forecast", "Cover", "#Per day", "#Available", "#Incoming", "#Target", "#Reorder"],
          shown.map((item) => row(item, leadDays)))),
      ];
    }),
  ];
}
