// SPDX-License-Identifier: Apache-2.0
// Orders: those that are ready to ship, or any.
import { caller, pager } from "./api.js";
import { locationChoices, skuLink } from "./catalog.js";
import { count, dateTime, money, relative, words } from "./format.js";
import { card, empty, feed, form, html, muted, pill, small } from "./view.js";

const PATH = "stock/orders";
const SELECTIONS = {
  "": ["ready to ship", { ready_to_ship: true }],
  open: ["open", { states: ["HOLD_STATE_COMMITTED"] }],
  fulfilled: ["fulfilled", { states: ["HOLD_STATE_FULFILLED"] }],
  cancelled: ["cancelled", { states: ["HOLD_STATE_CANCELLED"] }],
  all: ["all", {}],
};
const STATE_KINDS = { HOLD_STATE_COMMITTED: "info", HOLD_STATE_FULFILLED: "good", HOLD_STATE_CANCELLED: "warn" };

export const statePill = (state) => pill(STATE_KINDS[state] ?? "", words(state, "HOLD_STATE_"));

export const orderLines = (order) => order.lines.map((each) => {
  const price = order.prices.find(({ sku_id: id }) => id === each.sku_id);
  const progress = ["shipped", "backordered", "cancelled", "returned", "missing"]
    .filter((key) => each[key] > 0).map((key) => `${count(each[key])} ${key}`);
  const remarks = [each.location_id, each.kit_sku_id && `part of ${each.kit_sku_id}`,
    price?.totals ? `${money(price.totals.total)} in all` : money(price?.offered_price), ...progress];
  return html("div", {}, `${count(each.granted)} × `, skuLink(each.sku_id),
    muted(remarks.filter(Boolean).map((text) => ` · ${text}`)));
});

export const ORDER_TABLE = {
  titles: ["Order", "Items", "State", "#Created"],
  row: (order) => [[html("b", {}, order.reference || order.hold_id), small(order.reference && order.hold_id)],
    orderLines(order), statePill(order.state), [dateTime(order.create_time), small(relative(order.create_time))]],
};

export function ordersPage(params) {
  const [name, selection] = Object.hasOwn(SELECTIONS, params.show ?? "") ? SELECTIONS[params.show ?? ""] : SELECTIONS[""];
  const request = { ...selection, page_size: 25, reference: params.reference, sku_id: params.sku,
    location_id: params.location ?? caller.location_ids[0] };
  return [
    card("filter").load(async () => form(PATH, params, "Show", [
      ["show", "Orders", Object.entries(SELECTIONS).map(([value, [text]]) => [value, text])],
      ["location", "Location", await locationChoices()], ["reference", "Reference"], ["sku", "SKU id"]])),
    card("orders", name === "all" ? "All orders" : `Orders that are ${name}`).load(() =>
      feed(pager("SearchOrders", request, "orders"), { ...ORDER_TABLE, none: empty("No such orders") })),
  ];
}
