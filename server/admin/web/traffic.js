// SPDX-License-Identifier: Apache-2.0
// Request rates and latencies, from a response of GetClusterHistory.
import { chart, sparkline } from "./chart.js";
import { compact, latency } from "./format.js";
import { columns, empty, muted, table } from "./view.js";

const METHODS_SHOWN = 8;
const POINTS_MIN = 6;

// A young cluster's charts begin with its first point.
function period({ start_time: start, end_time: endTime, step, points }) {
  const gap = parseFloat(step) * 1000;
  const end = Date.parse(endTime) - gap;
  return { start: Math.min(Date.parse(points[0]?.time ?? start), end - POINTS_MIN * gap), end, gap };
}

const series = (name, color, points, key, area = false) =>
  ({ name, color, area, points: points.map((point) => [Date.parse(point.time), point[key]]) });

export function trafficCharts(history, points) {
  const timed = points.filter((point) => point.p99_ms > 0);
  return columns(
    chart({ ...period(history), title: "Per second", height: 170, series: [
      series("errors", "bad", points, "errors_per_second"), series("calls", "second", points, "calls_per_second", true)] }),
    chart({ ...period(history), title: "Latency", height: 170, format: latency, series: [
      series("p50", "second", timed, "p50_ms", true), series("p99", "first", timed, "p99_ms")] }));
}

export const nodeSparkline = (history, node) => sparkline({ ...period(history), title: `Requests of ${node.name}`,
  height: 26, series: [series("calls", "second", node.points, "calls_per_second", true)] }, 110);

export function methodTable({ methods }) {
  if (methods.length === 0) return empty("No requests now");
  const time = (ms) => (ms > 0 ? latency(ms) : muted("stream"));
  return table(["Method", "#Per second", "#Errors", "#p50", "#p99"],
    methods.toSorted((a, b) => b.calls_per_second - a.calls_per_second).slice(0, METHODS_SHOWN).map((row) => [
      row.method.split("/")[1], compact(row.calls_per_second), compact(row.errors_per_second), time(row.p50_ms), time(row.p99_ms)]));
}
