// SPDX-License-Identifier: Apache-2.0
// The table of pages, and the frame around them.
import { caller, identify, may } from "./api.js";
import { clusterPage } from "./cluster.js";
import { customerPage } from "./customer.js";
import { experimentsPage } from "./experiments.js";
import { morePage, priceListsPage, promotionsPage, rulesPage, segmentsPage } from "./merchandising.js";
import { ordersPage } from "./orders.js";
import { placementsPage } from "./recommend.js";
import { reorderPage } from "./reorder.js";
import { current, listen } from "./route.js";
import { skuPage } from "./sku.js";
import { watchHealth } from "./status.js";
import { searchPage } from "./stock.js";
import { card, empty, html, link, pill, replace, tabs } from "./view.js";

// Path, tab, the RPC without which it has nothing to show, and a function from the address's parameters
// to nodes. A page without a tab belongs to the first of its section.
/** @type {[string, string, string, Function][]} */
const PAGE_ROWS = [
  ["cluster", "Cluster", "GetCluster", clusterPage],
  ["stock", "Catalogue", "ListSkus", searchPage],
  ["stock/sku", "", "GetSku", skuPage],
  ["stock/orders", "Orders", "SearchOrders", ordersPage],
  ["stock/reorder", "Reorder", "ReviewStock", reorderPage],
  ["merchandising", "Placements", "Recommend", placementsPage],
  ["merchandising/rules", "Rules", "GetMerchandising", rulesPage],
  ["merchandising/promotions", "Promotions", "GetMerchandising", promotionsPage],
  ["merchandising/price_lists", "Price lists", "GetMerchandising", priceListsPage],
  ["merchandising/segments", "Segments", "GetMerchandising", segmentsPage],
  ["merchandising/experiments", "Experiments", "GetReport", experimentsPage],
  ["merchandising/more", "More", "GetMerchandising", morePage],
  ["customer", "Customer", "GetCustomer", customerPage],
];
const PAGES = PAGE_ROWS.map(([path, tab, needs, render]) => ({ path, tab, needs, render, section: path.split("/")[0] }));
const SECTIONS = { cluster: "Cluster", stock: "Stock", merchandising: "Merchandising", customer: "Customer" };
const main = document.querySelector("main");

function body(page, params, allowed) {
  const home = link(allowed[0].path, {}, "Go to the first page");
  if (!page) return html("section", {}, empty("There is no such page.", home));
  if (!may(page.needs)) return html("section", {}, empty(`The role ${caller.role} may not call ${page.needs}.`, home));
  const siblings = allowed.filter((other) => other.section === page.section && other.tab);
  return [
    html("div", { class: "top" }, html("h1", {}, SECTIONS[page.section]),
      siblings.length > 1 && html("nav", { class: "tabs", "aria-label": SECTIONS[page.section] },
        tabs(siblings.map((other, i) => [other.tab, other.path, {}, page.tab ? other === page : i === 0])))),
    page.render(params),
  ];
}

function show() {
  const allowed = PAGES.filter((page) => may(page.needs));
  const { path, params } = current();
  const page = path ? PAGES.find((each) => each.path === path) : allowed[0];
  const field = document.activeElement.getAttribute("name");
  replace(document.getElementById("sections"), tabs(allowed.filter((each) => each.path === each.section)
    .map((each) => [SECTIONS[each.section], each.path, {}, each.section === page?.section])));
  replace(main, body(page, params, allowed));
  document.title = `${page ? `${page.tab || params.id} · ` : ""}Souk console`;
  /** @type {HTMLElement} */
  const control = main.querySelector(`form [name="${field}"]`);
  (control ?? main).focus({ preventScroll: true });
  if (!field) scrollTo(0, 0);
}

replace(main, card("start").load(async () => {
  await identify();
  replace(document.getElementById("caller"), caller.role && [caller.name, " ", pill("", caller.role)]);
  listen(show);
  if (may("GetCluster")) watchHealth();
}));
