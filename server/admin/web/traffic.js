// SPDX-License-Identifier: Apache-2.0
// Request rates and latencies, from the difference between two samples of a node's counters.
import { call } from "./api.js";
import { chart } from "./chart.js";
import { compact, count, html, note, panel, table } from "./view.js";

const show = panel("traffic");
const POINTS_MAX = 150;
const METHODS_SHOWN = 5;
const STALE_MS = 15000;
const nodes = new Map(); // by node id: its last sample, when it came, and the rates before it
const history = [];

// Per second and method. Monitoring calls, the console's own among them, are left out.
function ratesBetween(before, after) {
  const seconds = (after.clock_us - before.clock_us) / 1e6;
  return after.methods.filter((now) => !now.method.includes(".ClusterService/")).map((now) => {
    const then = before.methods.find((one) => one.method === now.method);
    const rate = (read) => (read(now) - (then ? read(then) : 0)) / seconds;
    return {
      name: now.method.split("/")[1],
      calls: rate((one) => one.ended),
      errors: rate((one) => one.refused),
      unary: now.took_us > 0 ? rate((one) => one.ended) : 0,
      buckets: now.latencies.map((_, i) => rate((one) => one.latencies[i])),
    };
  }).filter((method) => method.calls > 0);
}

function summarize(methods, edges) {
  const sum = (read) => methods.reduce((total, method) => total + read(method), 0);
  const unary = sum((method) => method.unary);
  // In milliseconds, interpolated within its bucket.
  const quantile = (fraction) => {
    let rest = unary * fraction;
    for (const [i, edge] of edges.entries()) {
      const inside = sum((method) => method.buckets[i] ?? 0);
      const start = edges[i - 1] ?? 0;
      if (inside > 0 && rest <= inside) return (start + ((edge - start) * rest) / inside) / 1000;
      rest -= inside;
    }
    return unary > 0 ? edges.at(-1) / 1000 : 0;
  };
  return { calls: sum((method) => method.calls), errors: sum((method) => method.errors),
    p50: quantile(0.5), p99: quantile(0.99) };
}

function record(sample, now) {
  const before = nodes.get(sample.node_id)?.sample;
  const rates = before?.start_time === sample.start_time ? ratesBetween(before, sample) : null;
  nodes.set(sample.node_id, { sample, time: now, rates });
  return [...nodes.values()].filter((node) => node.rates && now - node.time < STALE_MS);
}

function methodTable(methods, edges) {
  const latency = (ms) => (ms > 0 ? `${compact(ms)} ms` : "");
  const rows = [...new Set(methods.map((method) => method.name))]
    .map((name) => ({ name, ...summarize(methods.filter((one) => one.name === name), edges) }))
    .sort((a, b) => b.calls - a.calls).slice(0, METHODS_SHOWN)
    .map((row) =>
      [row.name, count(row.calls), count(row.errors), latency(row.p50), latency(row.p99)]);
  return table(["Busiest methods", "#Per second", "#Errors", "#p50", "#p99"], rows);
}

export const refreshTraffic = () => show(async (width) => {
  const sample = await call("GetNodeActivity");
  const now = Date.now();
  const measured = record(sample, now);
  if (measured.length === 0) return [note("Measuring…")];
  const methods = measured.flatMap((node) => node.rates);
  history.push({ time: now, ...summarize(methods, sample.latency_edges_us) });
  history.splice(0, history.length - POINTS_MAX);
  const plot = (title, names) => chart({ title, names, width: width / 2 - 16, height: 112,
    points: history.map((point) => [point.time, ...names.map((name) => point[name])]) });
  const ids = measured.map((node) => node.sample.node_id).sort((a, b) => a - b).join(", ");
  return [
    html("div", { class: "charts" },
      plot(`Per second at node ${ids}`, ["calls", "errors"]), plot("Latency, ms", ["p99", "p50"])),
    methods.length > 0 ? methodTable(methods, sample.latency_edges_us) : note("No requests now."),
  ];
});
