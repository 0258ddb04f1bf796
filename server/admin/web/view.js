// SPDX-License-Identifier: Apache-2.0
// Builds DOM nodes. Strings always become text nodes, so no name can become markup.
import { count, dateTime, otherFields, plain, relative, title, words } from "./format.js";
import { go, href } from "./route.js";

const PAGE_ROWS = 25;

const nodes = (children) => [children].flat(Infinity).filter((child) => child || child === 0);

// A function is a listener, and false leaves an attribute out.
function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") node.addEventListener(name, value);
    else if (value !== false && value !== undefined) node.setAttribute(name, value);
  }
  node.append(...nodes(children));
  return node;
}

export const html = (tag, attributes, ...children) =>
  fill(document.createElement(tag), attributes, children);
export const svg = (tag, attributes, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
export const replace = (node, ...children) => node.replaceChildren(...nodes(children));

export const pill = (kind, text) => html("span", { class: `pill ${kind}` }, text);
export const muted = (...text) => html("span", { class: "muted" }, text);
export const small = (...text) => nodes(text).length > 0 && html("small", {}, text);
export const code = (text) => text && html("code", {}, text);
export const line = (...parts) => html("p", { class: "line" }, parts);
export const note = (...text) => html("p", { class: "muted" }, text);
export const empty = (headline, ...hint) => html("div", { class: "empty" }, html("b", {}, headline), note(hint));
export const columns = (...cards) => html("div", { class: "columns" }, cards);
export const ago = (time) => html("time", { datetime: time, title: dateTime(time) }, relative(time));

export const link = (path, params, ...text) => html("a", {
  href: href(path, params),
  click(event) {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    go(path, params);
  },
}, text);

// `choices` are [text, path, params, whether it is the present one].
export const tabs = (choices) => choices.map(([text, path, params, chosen]) =>
  fill(link(path, params, text), { "aria-current": chosen && "page" }, []));

export const switcher = (label, choices) => html("nav", { class: "switcher", "aria-label": label }, tabs(choices));

export function meter(fraction, kind = "") {
  const bar = html("span", {});
  bar.style.width = `${Math.min(1, fraction) * 100}%`;
  return html("span", { class: `meter ${kind}`, "aria-hidden": "true" }, bar);
}

// `entries` are [label, value, remark], or false.
export const figures = (entries) => html("dl", { class: "figures" }, entries.filter(Boolean).map(([label, value, remark]) =>
  html("div", {}, html("dt", {}, label), html("dd", {}, value, small(remark)))));

export const facts = (entries) => html("dl", { class: "facts" }, entries.filter(([, value]) => nodes(value).length > 0)
  .map(([label, value]) => [html("dt", {}, label), html("dd", {}, value)]));

export const otherFacts = (message, known) => otherFields(message, known).map(([key, value]) => [title(key), plain(value)]);
// So that a field which is newer than its page still shows.
export const extras = (message, known) =>
  otherFields(message, known).map(([key, value]) => small(`${words(key)}: ${plain(value)}`));

// A title that starts with "#" marks a column of numbers.
const align = (heading) => ({ class: heading.startsWith("#") && "number" });
const tableRows = (titles, rows) =>
  rows.map((row) => html("tr", {}, row.map((cell, i) => html("td", align(titles[i]), cell))));

export const table = (titles, rows) => html("table", {},
  html("thead", {}, html("tr", {}, titles.map((heading) =>
    html("th", { scope: "col", ...align(heading) }, heading.replace(/^#/, ""))))),
  html("tbody", {}, tableRows(titles, rows)));

// A cell that is filled in when `promise` resolves.
export function later(promise) {
  const cell = html("span", {}, muted("…"));
  promise.then((value) => replace(cell, value),
    (error) => replace(cell, html("span", { class: "bad", title: error.message }, "unavailable")));
  return cell;
}

// A card with a loading and an error state. `load(render)` fills it with the nodes from an async function;
// a failure shows its message above the dimmed old content.
export function card(id, heading, ...controls) {
  const error = html("p", { class: "error", role: "alert" });
  const content = html("div", { class: "content" }, note("Loading…"));
  const section = html("section", { id, "aria-busy": "true" },
    (heading || controls.length > 0) && html("div", { class: "heading" }, heading && html("h2", {}, heading), controls),
    error, content);
  const focusable = () => [...section.querySelectorAll("a, button, [tabindex]")];
  let loaded = false;
  section.load = (render, retries = true) => {
    (async () => render(content))().then((children) => {
      const focused = focusable().indexOf(document.activeElement);
      replace(content, children);
      replace(error);
      focusable()[focused]?.focus({ preventScroll: true });
      loaded = true;
    }, (failure) => {
      if (!loaded) replace(content);
      replace(error, failure.message,
        retries && html("button", { class: "quiet", click: () => section.load(render) }, "Try again"));
    }).finally(() => section.removeAttribute("aria-busy"));
    return section;
  };
  return section;
}

// Runs `refresh` now, and again for as long as `node` is on the page.
export async function poll(node, intervalMs, refresh) {
  do {
    if (!document.hidden || !node.isConnected) await refresh();
    await new Promise((resolve) => setTimeout(resolve, intervalMs));
  } while (node.isConnected);
}

// A form that puts its fields into the address. A field is [name, label, attributes of an input] or
// [name, label, choices], and a choice is a value or [value, text].
export function form(path, params, action, fields) {
  const control = (name, how = {}) => {
    if (!Array.isArray(how)) return html("input", { name, value: params[name], autocomplete: "off", ...how });
    const choices = how.map((choice) => (Array.isArray(choice) ? choice : [choice, choice]));
    if (params[name] && !choices.some(([value]) => value === params[name])) choices.push([params[name], params[name]]);
    return html("select", { name },
      choices.map(([value, text]) => html("option", { value, selected: value === params[name] }, text)));
  };
  return html("form", {
    submit(event) {
      event.preventDefault();
      go(path, Object.fromEntries(new FormData(event.target)));
    },
  }, fields.map(([name, label, how]) => html("label", {}, label, control(name, how))), html("button", {}, action));
}

// A table of the rows of an api.js pager, with a button for more.
export async function feed(source, { titles, row, none = null, wanted = PAGE_ROWS }) {
  const first = await source.next(wanted);
  if (first.length === 0 && source.done) return none;
  const list = table(titles, first.map(row));
  const failure = html("span", { class: "bad", role: "alert" });
  const footer = line(html("button", {
    class: "quiet",
    async click() {
      if (footer.hasAttribute("aria-busy")) return;
      footer.setAttribute("aria-busy", "true");
      await source.next(wanted).then((more) => {
        list.tBodies[0].append(...tableRows(titles, more.map(row)));
        replace(failure);
      }, (error) => replace(failure, error.message));
      footer.removeAttribute("aria-busy");
      if (source.done) footer.remove();
    },
  }, "Show more"), failure);
  return [list, !source.done && footer];
}

// One page of a list that is all here. `render` gets only the items of that page.
export function paged(items, path, params, render, size = PAGE_ROWS) {
  const last = Math.max(1, Math.ceil(items.length / size));
  const page = Math.min(last, Math.max(1, Math.floor(params.page) || 1));
  const start = (page - 1) * size;
  const turn = (to, text) => to >= 1 && to <= last && link(path, { ...params, page: to }, text);
  return [render(items.slice(start, start + size)), last > 1 && html("nav", { class: "line pages", "aria-label": "Pages" },
    muted(`${count(start + 1)} to ${count(Math.min(items.length, start + size))} of ${count(items.length)}`),
    turn(page - 1, "Previous"), turn(page + 1, "Next"))];
}
