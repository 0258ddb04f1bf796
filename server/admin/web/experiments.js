// SPDX-License-Identifier: Apache-2.0
// Experiment results: one GetReport call, with each metric's interval and its lift over the control.
import { call } from "./api.js";
import { count, html, note, panel, percent, pill, svg, table } from "./view.js";

const show = panel("experiments");
const EXPOSURE_ROWS = 10;
const COHORT_PERIODS = 12;
const BAR = { width: 120, height: 14 };
const decimal = (value) =>
  value.toLocaleString("en", { minimumFractionDigits: 2, maximumFractionDigits: 2 });
const rate = (value) => `${decimal(value * 100)}%`;
const change = (value) => `${value < 0 ? "" : "+"}${(value * 100).toFixed(1)}%`;
const METRICS = [
  ["click_through", "Click-through", rate], ["conversion", "Conversion", rate],
  ["order_value", "Order value", decimal], ["revenue_per_customer", "Revenue per customer", decimal],
  ["capped_revenue_per_customer", "Capped revenue", decimal],
];

// The interval of a lift around the zero line; `reach` is the lift at either edge.
function liftBar({ lower, upper }, kind, reach) {
  const x = (lift) => (BAR.width / 2) * (1 + lift / reach);
  return svg("svg", { class: `lift ${kind}`, ...BAR, "aria-hidden": "true" },
    svg("rect", { x: x(lower), y: 4, width: x(upper) - x(lower), height: BAR.height - 8, rx: 3 }),
    svg("line", { x1: x(0), x2: x(0), y1: 0, y2: BAR.height }));
}

function estimateCell(estimate, format, reach) {
  if (!estimate) return "";
  const { value, interval, versus_control: versus } = estimate;
  const kind = versus?.sequential?.significant ? (versus.difference > 0 ? "good" : "bad") : "";
  const span = versus?.sequential?.lift_interval;
  return [
    format(value),
    html("small", {}, interval ? `${format(interval.lower)} to ${format(interval.upper)}` : "too little data"),
    versus?.interval && html("div", {},
      pill(kind, `${span ? change(versus.lift) : format(versus.difference)}${kind && " significant"}`)),
    span && [liftBar(span, kind, reach), html("small", {}, `${change(span.lower)} to ${change(span.upper)}`)],
  ];
}

function resultTable(rows) {
  const keys = [["placement", "Placement"], ["segment", "Segment"], ["variant", "Variant"]]
    .filter(([key]) => rows[0][key]);
  const reaches = METRICS.map(([key]) => Math.max(0, ...rows.flatMap((row) =>
    Object.values(row[key]?.versus_control?.sequential?.lift_interval ?? {}).map(Math.abs))));
  return table(
    [...keys.map(([, title]) => title), "#Customers", "#Orders", ...METRICS.map(([, title]) => `#${title}`)],
    rows.map((row) => [...keys.map(([key]) => row[key]), count(row.customers), count(row.orders),
      ...METRICS.map(([key, , format], i) => estimateCell(row[key], format, reaches[i]))]));
}

// The server sends each variant's groups by descending impressions.
function exposureTable(rows, title) {
  const variants = [...new Set(rows.map((row) => row.variant))];
  return table(["Variant", title, "#Share of impressions", "#Share of purchases"],
    variants.flatMap((variant) => rows.filter((row) => row.variant === variant).slice(0, EXPOSURE_ROWS))
      .map((row) => [row.variant || "all", row.name || "(none)", rate(row.impression_share),
        rate(row.purchase_share)]));
}

// A period that is not over is in parentheses.
function cohortTable(cohorts) {
  const later = cohorts[0].periods.slice(0, COHORT_PERIODS).map((_, i) => i);
  const cell = (period) => (!period ? "" : period.partial ? `(${rate(period.retention)})` : rate(period.retention));
  return table(["First order", "Variant", "#Customers", ...later.map((i) => `#+${i + 1}`)],
    cohorts.map((cohort) => [cohort.start_time?.slice(0, 10) ?? "1970-01-01", cohort.variant || "all",
      count(cohort.customers), ...later.map((i) => cell(cohort.periods[i]))]));
}

function summaryLine(report) {
  const ratio = report.sample_ratio;
  const day = (time) => time?.slice(0, 10);
  return html("p", { class: "line muted" },
    ratio && (ratio.mismatch
      ? pill("bad", "Sample ratio mismatch: do not trust these results")
      : pill("good", "Sample ratio as configured")),
    report.coverage < 1 && pill("warn", `Random sample of ${percent(report.coverage)}; souk report reads more`),
    report.holdout_unexposed && pill("warn", "The holdout has no exposures and is left out"),
    report.mixed_customers > 0 && pill("", `${count(report.mixed_customers)} seen in several variants`),
    report.capped_customers > 0 &&
      pill("", `${count(report.capped_customers)} capped at ${decimal(report.revenue_cap)}`),
    `${day(report.start_time) ?? "The beginning"} to ${day(report.end_time) ?? "now"}` +
      `${report.currency && ` · ${report.currency}`} · 95% intervals by person; lifts hold at every look`);
}

export const showResults = (form) => show(async () => {
  const report = await call("GetReport", {
    experiment: form.experiment, currency: form.currency,
    by_placement: form.by === "placement", by_segment: form.by === "segment",
    exposure: form.exposure ? `EXPOSURE_GROUPING_${form.exposure.toUpperCase()}` : undefined,
    exposed_only: form.count === "exposed",
    retention: form.retention ? `RETENTION_PERIOD_${form.retention.toUpperCase()}` : undefined,
  });
  return [summaryLine(report),
    report.rows.length > 0 ? resultTable(report.rows) : note("No events in this period."),
    report.exposure.length > 0 && exposureTable(report.exposure, form.exposure === "brand" ? "Brand" : "Category"),
    report.cohorts.length > 0 && cohortTable(report.cohorts)];
});

// Offers the document's experiments, and returns the name of the first.
export async function listExperiments(select) {
  const document = await call("GetMerchandising").catch(() => ({}));
  const names = (document.spec?.experiments ?? []).map((experiment) => experiment.name);
  select.append(...names.map((name) => html("option", {}, name)));
  return names[0];
}
