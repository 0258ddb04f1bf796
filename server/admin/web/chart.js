// SPDX-License-Identifier: Apache-2.0
// Charts over time. They redraw to the width that they get.
import { compact, DAY_MS } from "./format.js";
import { html, replace, svg } from "./view.js";

const MARGIN = { left: 48, right: 8, top: 18, bottom: 20 };
const NO_MARGIN = { left: 2, right: 2, top: 2, bottom: 2 };
const TICK_PX = 66;
const TICK_STEPS_MS = [10e3, 30e3, 60e3, 120e3, 300e3, 600e3, 900e3, 1800e3, 3600e3, 3 * 3600e3, 6 * 3600e3,
  ...[0.5, 1, 2, 7, 14, 28, 91, 364].map((days) => days * DAY_MS)];

// The next of 1, 2, 3, 4, 6, 8, 10, 20 ... so that half of it is a round number too.
function roundUp(value) {
  if (value <= 0) return 0;
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 3, 4, 6, 8, 10].find((step) => step * power >= value);
}

function timeLabel(time, resolutionMs) {
  const date = new Date(time);
  if (resolutionMs >= DAY_MS) return date.toLocaleDateString("en-GB", { day: "numeric", month: "short" });
  return date.toLocaleTimeString("en-GB").slice(0, resolutionMs < 60e3 ? 8 : 5);
}

function scales({ series, start, end, height, levels = [] }, width, margin) {
  const values = [...series.flatMap(({ points }) => points.map(([, value]) => value)), ...levels.map(([value]) => value)];
  const low = 0 - roundUp(-Math.min(0, ...values));
  const high = roundUp(Math.max(0, ...values)) || 2;
  const [right, bottom] = [width - margin.right, height - margin.bottom];
  return { low, high, right, bottom,
    x: (time) => margin.left + ((time - start) / (end - start || 1)) * (right - margin.left),
    y: (value) => bottom - ((value - low) / (high - low)) * (bottom - margin.top) };
}

// Points more than `gap` apart are not joined.
function drawSeries({ points, color, steps, dashed, area }, { x, y }, gap = Infinity) {
  const runs = [];
  points.forEach((point, i) => (i > 0 && point[0] - points[i - 1][0] <= gap ? runs.at(-1).push(point) : runs.push([point])));
  return svg("g", { class: color }, runs.map((run) => {
    const path = `M${x(run[0][0])} ${y(run[0][1])}` +
      run.map(([time, value]) => (steps ? `H${x(time)}V${y(value)}` : `L${x(time)} ${y(value)}`)).join("");
    return [area && svg("path", { class: "area", d: `${path}V${y(0)}H${x(run[0][0])}Z` }),
      svg("path", { class: dashed ? "stroke dashed" : "stroke", d: path })];
  }));
}

function drawAxes({ start, end, height, format = compact, levels = [], marks = [] }, { x, y, low, high, right, bottom }) {
  const step = TICK_STEPS_MS.find((ms) => x(start + ms) - x(start) >= TICK_PX) ?? end - start;
  const zone = new Date(end).getTimezoneOffset() * 60e3;
  const ticks = [];
  for (let time = Math.ceil((start - zone) / step) * step + zone; x(time) < right - 20; time += step) ticks.push(time);
  return [
    [low, low < 0 ? 0 : high / 2, high].map((value) => [
      svg("line", { x1: MARGIN.left, x2: right, y1: y(value), y2: y(value) }),
      svg("text", { x: MARGIN.left - 6, y: y(value) + 3, "text-anchor": "end" }, format(value))]),
    ticks.map((time) => svg("text", { x: x(time), y: height - 4, "text-anchor": "middle" }, timeLabel(time, step))),
    levels.map(([value, label]) => [svg("line", { class: "mark", x1: MARGIN.left, x2: right, y1: y(value), y2: y(value) }),
      svg("text", { x: right, y: y(value) - 4, "text-anchor": "end" }, label)]),
    marks.map(([time, label]) => [svg("line", { class: "mark", x1: x(time), x2: x(time), y1: MARGIN.top, y2: bottom }),
      svg("text", { x: x(time), y: MARGIN.top - 5, "text-anchor": "middle" }, label)]),
  ];
}

// A series is {name, color, points, steps, dashed, area}, and a point [milliseconds, value], oldest first.
// `levels` and `marks` are labelled horizontal and vertical lines. The legend shows the newest values, or
// those under the pointer, which the arrow keys also move.
export function chart(options) {
  const { title, series, start, end, height, gap, format = compact } = options;
  const times = [...new Set(series.flatMap(({ points }) => points.map(([time]) => time)))].sort((a, b) => a - b);
  const legend = html("span", { class: "legend" });
  const cursor = svg("line", { class: "cursor", y1: MARGIN.top, y2: height - MARGIN.bottom });
  let scale;
  let at = -1;
  const point = (index) => {
    at = index;
    cursor.setAttribute("visibility", at < 0 ? "hidden" : "visible");
    if (at >= 0) for (const name of ["x1", "x2"]) cursor.setAttribute(name, scale.x(times[at]));
    replace(legend, at >= 0 && html("span", {}, timeLabel(times[at], (end - start) / 3 >= DAY_MS ? DAY_MS : 0)),
      series.map(({ name, color, points, dashed }) => {
        const found = at < 0 ? !dashed && points.at(-1) : points.findLast(([time]) => time === times[at]);
        return html("span", { class: `key ${color}` }, name, found && [" ", html("b", {}, format(found[1]))]);
      }));
  };
  const plot = svg("svg", {
    height, role: "img", "aria-label": title, tabindex: 0,
    pointermove({ offsetX }) {
      const distances = times.map((time) => Math.abs(scale.x(time) - offsetX));
      point(distances.indexOf(Math.min(...distances)));
    },
    pointerleave: () => point(-1),
    blur: () => point(-1),
    keydown({ key }) {
      const move = { ArrowLeft: -1, ArrowRight: 1 }[key];
      if (move) point(Math.min(times.length - 1, Math.max(0, at < 0 ? times.length - 1 : at + move)));
    },
  });
  const figure = html("figure", {}, html("figcaption", {}, html("span", {}, title), legend), plot);
  const observer = new ResizeObserver(() => {
    if (!figure.isConnected) return scale && observer.disconnect(); // removed, or not inserted yet
    scale = scales(options, figure.clientWidth, MARGIN);
    replace(plot, drawAxes(options, scale), series.map((each) => drawSeries(each, scale, gap)), cursor);
  });
  observer.observe(figure);
  point(-1);
  return figure;
}

// The same lines, small and without axes.
export function sparkline(options, width) {
  const scale = scales(options, width, NO_MARGIN);
  return svg("svg", { class: "spark", width, height: options.height, role: "img", "aria-label": options.title },
    options.series.map((each) => drawSeries(each, scale, options.gap)));
}
