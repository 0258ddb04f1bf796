// SPDX-License-Identifier: Apache-2.0
// Available stock over time: the past from the ledger, and the future from a forecast.
import { DAY_MS } from "./format.js";

const HISTORY_DAYS = 60;

export const LEAD_DAYS = 7; // ForecastStock's default

const available = (level) => (level
  ? level.on_hand - level.held - level.committed - level.damaged - level.quality_control - level.safety_stock : 0);

// Starts from what is available now, at one location or at all, and undoes the movements by their dates.
export function pastStock(movements, availableNow, locationId) {
  const here = (id) => id && (!locationId || id === locationId);
  const changes = movements.map((each) => [Date.parse(each.occurred_time ?? each.log_time),
    (here(each.location_id) ? available(each.after) - available(each.before) : 0) +
    (here(each.to_location_id) ? available(each.to_after) - available(each.to_before) : 0),
  ]).sort((a, b) => b[0] - a[0]);
  let units = availableNow;
  const points = [[Math.max(Date.now(), changes[0]?.[0] ?? 0), units]];
  for (const [time, change] of changes) {
    points.push([time, units]);
    units -= change;
  }
  return points.reverse();
}

// Options for chart.js. The projection falls by the daily demand, and assumes that nothing arrives.
export function forecastChart(forecast, movements, leadDays) {
  const all = pastStock(movements, forecast.available, forecast.location_id);
  const now = all.at(-1)[0];
  const start = Math.min(now - DAY_MS, Math.max(all[0][0], now - HISTORY_DAYS * DAY_MS));
  const older = all.findLast(([time]) => time < start);
  const past = [...(older ? [[start, older[1]]] : []), ...all.filter(([time]) => time >= start)];
  const days = Math.max(14, Math.ceil(leadDays * 1.5));
  const future = Array.from({ length: days + 1 }, (_, day) => [now + day * DAY_MS,
    Math.round(Math.max(Math.min(0, forecast.available), forecast.available - day * forecast.daily_demand))]);
  return {
    title: `Available at ${forecast.location_id}`, start, end: now + days * DAY_MS,
    levels: [[forecast.target_stock, `target ${forecast.target_stock}`]],
    marks: [[now + leadDays * DAY_MS, "lead time"]],
    series: [{ name: "available", color: "first", points: past, steps: true, area: true },
      { name: "forecast", color: "second", points: future, dashed: true }],
  };
}
