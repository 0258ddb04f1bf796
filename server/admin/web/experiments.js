// SPDX-License-Identifier: Apache-2.0
// Experiments, and one GetReport call with each metric's intervals and its lift over the control.
import { call } from "./api.js";
import { count, date, decimal, percent, plain, title } from "./format.js";
import { loadSpec, periodPill } from "./merchandising.js";
import { card, empty, extras, form, html, line, link, muted, note, paged, pill, small, svg, table } from "./view.js";

const PATH = "merchandising/experiments";
const NONE = "(none)"; // no experiment can have this name
const EXPOSURE_ROWS = 10;
const COHORT_PERIODS = 12;
const GROUPS_SHOWN = 5;
const REPORT_FIELDS = ["rows", "sample_ratio", "exposure", "start_time", "end_time", "currency", "coverage", "mixed_customers",
  "revenue_cap", "capped_customers", "holdout_unexposed", "cohorts", "exposed_only", "retention"];
const rate = (value) => `${decimal(value * 100)}%`;
const change = (value) => `${value < 0 ? "−" : "+"}${Math.abs(value * 100).toFixed(1)}%`;
const METRICS = { click_through: ["Click-through", rate], conversion: ["Conversion", rate] };

// The value and its interval, on an axis from `low` to `high`. The line is the control's value.
function intervalBar({ value, interval }, control, [low, high], label) {
  const x = (at) => `${3 + (94 * (at - low)) / (high - low || 1)}%`;
  return svg("svg", { class: "interval", height: 22, role: "img", "aria-label": label },
    control && svg("line", { class: "mark", x1: x(control.value), x2: x(control.value), y1: 0, y2: 22 }),
    interval && svg("line", { class: "range", x1: x(interval.lower), x2: x(interval.upper), y1: 11, y2: 11 }),
    svg("circle", { cx: x(value), cy: 11, r: 4 }));
}

/** @type {(key: string, rows: Record<string, any>[]) => Element} */
function metricChart(key, rows) {
  const [name, format] = METRICS[key] ?? [title(key), decimal];
  const measured = rows.filter((row) => row[key]);
  const ends = measured.flatMap(({ [key]: { value, interval } }) => [value, interval?.lower ?? value, interval?.upper ?? value]);
  const control = measured.some((row) => row[key].versus_control) && measured.find((row) => !row[key].versus_control)?.[key];
  return html("figure", { class: "metric" }, html("h3", {}, name), measured.map(({ variant, [key]: estimate }) => {
    const { value, interval, versus_control: versus } = estimate;
    const kind = versus?.sequential?.significant ? (versus.difference > 0 ? "good" : "bad") : "";
    const lifts = versus?.sequential?.lift_interval;
    const range = interval ? `${format(interval.lower)} to ${format(interval.upper)}` : "too little data";
    return html("div", { class: "estimate" },
      html("span", {}, variant || "everybody", small(estimate === control && "control")),
      html("span", { class: "number" }, html("b", {}, format(value)), small(range)),
      html("span", { class: kind || (versus ? "second" : "muted") }, intervalBar(estimate, control, [Math.min(...ends), Math.max(...ends)], range)),
      html("span", { class: "number" }, versus?.interval && [
        pill(kind, `${lifts ? change(versus.lift) : format(versus.difference)}${kind && " significant"}`),
        small(lifts && `${change(lifts.lower)} to ${change(lifts.upper)}`)]));
  }));
}

// Every estimate of a row gets a chart and every other field a column, whether or not this page knows its name.
function groupResults([name, rows]) {
  const fields = [...new Set(rows.flatMap(Object.keys))].filter((key) => !["placement", "segment", "variant"].includes(key));
  const keys = fields.filter((key) => rows.some((row) => typeof row[key]?.value === "number"));
  const totals = fields.filter((key) => !keys.includes(key));
  const cell = (value) => (typeof value === "number" ? count(value) : plain(value ?? ""));
  return [name && html("h2", {}, name),
    table(["Variant", ...totals.map((key) => `#${title(key)}`)],
      rows.map((row) => [row.variant || "everybody", ...totals.map((key) => cell(row[key]))])),
    html("div", { class: "columns" }, keys.map((key) => metricChart(key, rows)))];
}

function groupsOf(rows) {
  const groups = new Map();
  for (const row of rows) {
    const name = [row.placement, row.segment].filter(Boolean).join(" · ");
    groups.set(name, [...groups.get(name) ?? [], row]);
  }
  return [...groups];
}

// The server sends each variant's groups by descending impressions.
function exposureTable(rows, heading) {
  const variants = [...new Set(rows.map((row) => row.variant))];
  return table(["Variant", heading, "#Share of impressions", "#Share of purchases"],
    variants.flatMap((variant) => rows.filter((row) => row.variant === variant).slice(0, EXPOSURE_ROWS))
      .map((row) => [row.variant || "everybody", row.name || "(none)", rate(row.impression_share), rate(row.purchase_share)]));
}

// A period that is not over is in parentheses.
function cohortTable(cohorts) {
  const later = cohorts[0].periods.slice(0, COHORT_PERIODS).map((_, i) => i);
  const cell = (period) => (!period ? "" : period.partial ? `(${rate(period.retention)})` : rate(period.retention));
  return table(["First order", "Variant", "#Customers", ...later.map((i) => `#+${i + 1}`)],
    cohorts.map((cohort) => [cohort.start_time?.slice(0, 10) ?? "1970-01-01", cohort.variant || "everybody",
      count(cohort.customers), ...later.map((i) => cell(cohort.periods[i]))]));
}

function summaryLine(report) {
  const ratio = report.sample_ratio;
  return line(
    ratio && (ratio.mismatch
      ? pill("bad", "Sample ratio mismatch: do not trust these results")
      : pill("good", "Sample ratio as configured")),
    report.coverage < 1 && pill("warn", `Random sample of ${percent(report.coverage)}; souk report reads more`),
    report.holdout_unexposed && pill("warn", "The holdout has no exposures and is left out"),
    report.mixed_customers > 0 && pill("", `${count(report.mixed_customers)} seen in several variants`),
    report.capped_customers > 0 &&
      pill("", `${count(report.capped_customers)} capped at ${decimal(report.revenue_cap)}`),
    muted(`${date(report.start_time) || "The beginning"} to ${date(report.end_time) || "now"}`,
      report.currency && ` · ${report.currency}`));
}

async function results(params) {
  const report = await call("GetReport", {
    experiment: params.experiment === NONE ? "" : params.experiment, currency: params.currency?.toUpperCase(),
    by_placement: params.by === "placement", by_segment: params.by === "segment",
    exposure: params.exposure && `EXPOSURE_GROUPING_${params.exposure.toUpperCase()}`,
    margin: true, exposed_only: params.count === "exposed",
    retention: params.retention && `RETENTION_PERIOD_${params.retention.toUpperCase()}`,
  });
  return [summaryLine(report), extras(report, REPORT_FIELDS),
    report.rows.length === 0 ? empty("No events in this period") : [
      paged(groupsOf(report.rows), PATH, params, (shown) => shown.map(groupResults), GROUPS_SHOWN),
      note("Bars are 95% intervals by person. The intervals of lifts are wider, because they hold however often you look.",
        report.rows[0].margin && " Margin is at each order's costs, or else the catalogue's. Uncosted revenue has no known cost, and adds no margin.")],
    report.exposure.length > 0 && exposureTable(report.exposure, title(params.exposure)),
    report.cohorts.length > 0 && cohortTable(report.cohorts)];
}

const experimentList = (experiments, chosen) => html("ul", { class: "tiles" }, experiments.map((each) =>
  html("li", { class: each.name === chosen.experiment && "chosen" },
    line(link(PATH, { experiment: each.name }, html("b", {}, each.name)), periodPill(each) || pill("good", "running")),
    small(each.placement && `on ${each.placement}, `, `from ${date(each.start_time)}`, each.end_time && ` to ${date(each.end_time)}`),
    small(each.variants.map((variant) => variant.name).join(" vs "), each.holdout_percent > 0 && `, ${each.holdout_percent}% holdout`),
    extras(each, ["name", "placement", "start_time", "end_time", "variants", "holdout_percent"]))));

export function experimentsPage(params) {
  const state = async () => {
    const { experiments = [] } = await loadSpec();
    return { experiments, chosen: { ...params, experiment: params.experiment ?? experiments[0]?.name ?? NONE } };
  };
  const nothing = ["", "nothing"];
  return [
    card("experiments").load(async () => {
      const { experiments, chosen } = await state();
      return [experiments.length > 0 && experimentList(experiments, chosen), form(PATH, chosen, "Report", [
        ["experiment", "Experiment", [...experiments.map((each) => each.name), [NONE, "none: the last 30 days"]]],
        ["by", "Divide by", [nothing, "placement", "segment"]], ["exposure", "Exposure by", [nothing, "brand", "category"]],
        ["count", "Count", [["", "everybody"], "exposed"]], ["retention", "Retention by", [nothing, "day", "week", "month"]],
        ["currency", "Currency", { maxlength: 3 }]])];
    }),
    card("results", "Results").load(async () => results((await state()).chosen)),
  ];
}
