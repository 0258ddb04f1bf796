// SPDX-License-Identifier: Apache-2.0
// A chart of one or two series over time.
import { compact, html, svg } from "./view.js";

const MARGIN = { left: 36, right: 6, top: 10, bottom: 18 };
const DAY_MS = 86400e3;

// The next of 1, 2, 4, 6, 8, 10, 20 ... so that half of it is a round number too.
function roundUp(value) {
  if (value <= 0) return 0;
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 4, 6, 8, 10].find((step) => step * power >= value);
}

function timeLabel(time, span) {
  const date = new Date(time);
  return span > DAY_MS ? date.toLocaleDateString("en-CA") : date.toLocaleTimeString("en-GB");
}

// `points` are [milliseconds, value, ...], oldest first, with one value per name. With `steps`, a
// value holds until the next point.
export function chart({ title, names, points, width, height, steps = false }) {
  const values = points.flatMap((point) => point.slice(1));
  const low = 0 - roundUp(-Math.min(0, ...values));
  const high = roundUp(Math.max(0, ...values)) || 2;
  const [start, end] = [points[0][0], points.at(-1)[0]];
  const [right, bottom] = [width - MARGIN.right, height - MARGIN.bottom];
  const x = (time) => right - ((end - time) / (end - start || 1)) * (right - MARGIN.left);
  const y = (value) => bottom - ((value - low) / (high - low)) * (bottom - MARGIN.top);

  const grid = [low, low < 0 ? 0 : high / 2, high].map((value) => [
    svg("line", { x1: MARGIN.left, x2: right, y1: y(value), y2: y(value) }),
    svg("text", { x: MARGIN.left - 6, y: y(value) + 3, "text-anchor": "end" }, compact(value)),
  ]);
  const series = names.map((_, index) => {
    const path = `M${x(start)} ${y(points[0][index + 1])}` + points.map((point) =>
      `${steps ? "H" : "L"}${x(point[0])}${steps ? "V" : " "}${y(point[index + 1])}`).join("");
    return svg("g", { class: `series${index}` },
      svg("path", { class: "area", d: `${path}V${y(0)}H${x(start)}Z` }),
      svg("path", { class: "stroke", d: path }),
      svg("circle", { cx: right, cy: y(points.at(-1)[index + 1]), r: 2.5 }));
  });
  return html("figure", {},
    html("figcaption", {}, html("span", {}, title), names.map((name, index) =>
      html("span", { class: `series${index}` }, `${name} ${compact(points.at(-1)[index + 1])}`))),
    svg("svg", { viewBox: `0 0 ${width} ${height}`, role: "img", "aria-label": title },
      grid, series,
      svg("text", { x: MARGIN.left, y: height - 3 }, timeLabel(start, end - start)),
      svg("text", { x: right, y: height - 3, "text-anchor": "end" }, timeLabel(end, end - start))));
}
