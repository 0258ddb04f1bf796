// SPDX-License-Identifier: Apache-2.0
// Builds DOM nodes. Strings always become text nodes, so no name can become markup.

function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
  node.append(...children.flat(Infinity).filter((child) => child || child === 0));
  return node;
}

export const html = (tag, attributes, ...children) =>
  fill(document.createElement(tag), attributes, children);
export const svg = (tag, attributes, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

export const pill = (kind, text) => html("span", { class: `pill ${kind}` }, text);
export const note = (text) => html("p", { class: "muted" }, text);

// A title that starts with "#" marks a column of numbers.
export function table(titles, rows) {
  const align = (column) => (titles[column].startsWith("#") ? { class: "number" } : {});
  return html("table", {},
    html("tr", {}, titles.map((title, i) => html("th", align(i), title.replace(/^#/, "")))),
    rows.map((row) => html("tr", {}, row.map((cell, i) => html("td", align(i), cell)))));
}

export const count = (value) => value.toLocaleString("en", { maximumFractionDigits: 1 });
export const compact = (value) =>
  value.toLocaleString("en", { notation: "compact", maximumSignificantDigits: 3 });
export const percent = (fraction) => `${Math.round(fraction * 100)}%`;
// "STOCK_REASON_RECEIPT" less its prefix is "receipt".
export const words = (name, prefix) =>
  String(name).replace(prefix, "").toLowerCase().replaceAll("_", " ");

// Returns a function that fills the section with the nodes from an async `render`. A failure
// shows its message above the dimmed old content. Only the latest call takes effect.
export function panel(id) {
  const error = document.querySelector(`#${id} .error`);
  const content = document.querySelector(`#${id} .content`);
  let latest = 0;
  return async (render) => {
    const call = ++latest;
    try {
      const nodes = await render(content.clientWidth);
      if (call !== latest) return;
      content.replaceChildren(...nodes.filter(Boolean));
      error.textContent = "";
    } catch (failure) {
      if (call === latest) error.textContent = failure.message;
    }
  };
}
