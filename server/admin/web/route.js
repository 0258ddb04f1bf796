// SPDX-License-Identifier: Apache-2.0
// Addresses look like "#/stock/sku?id=MUG". Ids of people travel in the history entry's state instead,
// so that they stay out of the address bar and the list of visited pages.

const PRIVATE = ["customer", "visitor"];
let show;

export function href(path, params = {}) {
  const query = new URLSearchParams(
    Object.entries(params).filter(([name, value]) => value && !PRIVATE.includes(name))).toString();
  return `#/${path}${query && "?"}${query}`;
}

const stateOf = (params) => Object.fromEntries(PRIVATE.filter((name) => params[name]).map((name) => [name, params[name]]));

export function go(path, params = {}) {
  const same = href(path, params) === location.hash &&
    JSON.stringify(stateOf(params)) === JSON.stringify(history.state ?? {});
  history[same ? "replaceState" : "pushState"](stateOf(params), "", href(path, params));
  show();
}

// The one page of release 0.2 had addresses such as "#sku=MUG&placement=similar".
function translate(old) {
  if (old.sku) return { path: "stock/sku", params: { id: old.sku } };
  if (old.experiment) return { path: "merchandising/experiments", params: old };
  return { path: old.seed || old.placement ? "merchandising" : "", params: old };
}

// Another tool may link to "#/customer?customer=ID"; the id then leaves the address.
export function current() {
  const [, path, query] = location.hash.match(/^#?(?:\/([^?]*)\??)?(.*)$/);
  const params = { ...history.state, ...Object.fromEntries(new URLSearchParams(query)) };
  const route = path === undefined ? translate(params) : { path, params };
  if (location.hash) history.replaceState(stateOf(route.params), "", href(route.path, route.params));
  return route;
}

export function listen(render) {
  show = render;
  addEventListener("popstate", render);
  render();
}
