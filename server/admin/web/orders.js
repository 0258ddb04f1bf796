// SPDX-License-Identifier: Apache-2.0
// Orders: those that are ready to ship, or any.
import { caller, pager } from "./api.js";
import { locationChoices, skuLink } from "./catalog.js";
import { amount, count, dateTime, money, relative, words } from "./format.js";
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

const discountText = ({ promotion, code, amount: off }) => `${promotion}${code && ` (${code})`} −${money(off)}`;

// Totals are for all units of a SKU, so only its first line shows them.
function priceTexts(order, line) {
  const sold = (each) => each.sku_id === line.sku_id && !each.kit_sku_id;
  const prices = sold(line) ? order.prices.filter(sold) : [];
  if (!prices.some((price) => price.totals)) return [...new Set(prices.map((price) => money(price.offered_price)))];
  return order.lines.find(sold) !== line ? [] : prices.flatMap(({ quantity, totals, offered_price: offered }) => (totals
    ? [`${count(quantity)} for ${money(totals.total)}`, ...totals.discounts.map(discountText)]
    : `${count(quantity)} at ${money(offered)}`));
}

const totalsLine = ({ total, discount, refund, unpriced_quantity: unpriced }) => html("div", { class: "totals" },
  `Total ${money(total)}`, muted([amount(discount) > 0 && `${money(discount)} off`,
    refund && amount(refund) > 0 && `${money(refund)} to refund`, unpriced > 0 && `${count(unpriced)} more without a price`]
    .filter(Boolean).map((text) => ` · ${text}`)));

export const orderLines = (order) => [order.lines.map((each) => {
  const progress = ["shipped", "backordered", "cancelled", "returned", "missing"]
    .filter((key) => each[key] > 0).map((key) => `${count(each[key])} ${key}`);
  const remarks = [each.location_id, each.kit_sku_id && `part of ${each.kit_sku_id}`,
    ...priceTexts(order, each), ...progress];
  return html("div", {}, `${count(each.granted)} × `, skuLink(each.sku_id),
    muted(remarks.filter(Boolean).map((text) => ` · ${text}`)));
}), order.totals && totalsLine(order.totals)];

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
