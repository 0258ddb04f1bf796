// SPDX-License-Identifier: Apache-2.0
// The cart is kept in the browser and reserves nothing. The backend prices it and places the order.
import { post, record, visitorId } from "./api.js";
import { amount, element, format, link, show, variant, warn } from "./view.js";

/** @typedef {import("./api.js").Json} Json */
/** @typedef {{skuId: string, name: string, options?: Json[], quantity: number}} Line */

const WITHDRAWN = "Something in your cart is no longer sold. Nothing was ordered.";
const REFUSALS = {
  SKU_NOT_ACTIVE: WITHDRAWN,
  NOT_FOUND: WITHDRAWN,
  INSUFFICIENT_STOCK: "Something in your cart has just sold out. Nothing was ordered.",
  QUOTE_EXPIRED: "Please check the current prices and order again.",
  PROMOTION_EXHAUSTED: "An offer has just ended. Please check the new total.",
};

/** @type {() => Line[]} */
export const cartLines = () => JSON.parse(localStorage.cart ?? "[]");

export function showCount() {
  document.querySelector("#count").textContent = String(cartLines().reduce((sum, line) => sum + line.quantity, 0));
}

/** @type {(item: Json, units: number) => void} */
function add({ skuId, name = skuId, options }, units) {
  const lines = cartLines();
  if (!lines.some((line) => line.skuId === skuId)) lines.push({ skuId, name, options, quantity: 0 });
  lines.find((line) => line.skuId === skuId).quantity += units;
  localStorage.cart = JSON.stringify(lines.filter((line) => line.quantity > 0));
  showCount();
}

/** @type {(item: Json, answerId?: string) => HTMLElement} */
export const addButton = (item, answerId) => element(answerId ? "button.quiet" : "button", {
  disabled: !item.price,
  onclick() {
    add(item, 1);
    this.textContent = "Added";
    record("CART_ADD", { skuId: item.skuId, quantity: 1, answerId });
  },
}, answerId ? "Add" : "Add to cart");

/**
 * The order stays stored while its outcome is unknown. A retry or a reload sends the same one, so it is placed once.
 * @type {(order: Json) => Promise<void>}
 */
async function placeOrder(order) {
  localStorage.order = JSON.stringify(order);
  warn("");
  show(element("h1", {}, "Placing your order…"));
  try {
    const { orderId, total } = await post("checkout", order);
    delete localStorage.order;
    for (const line of order.lines) add(line, -line.quantity);
    show(element("h1", {}, "Thank you"), element("p", {}, `Your order ${orderId} for ${format(total)} is placed.`));
  } catch (error) {
    warn(REFUSALS[error.reason] ?? error.message);
    if (error.reason === "UNAVAILABLE") return show(element("button", { onclick: () => placeOrder(order) }, "Try again"));
    delete localStorage.order;
    await cartPage();
  }
}

/** @type {(line: Line, quote: Json | null) => HTMLElement} */
function cartLine(line, quote) {
  const quoted = quote?.lines.find(({ skuId }) => skuId === line.skuId);
  /** @type {(quantity: number) => void} */
  const change = (quantity) => {
    const units = quantity - line.quantity;
    line.quantity = quantity;
    add(line, units);
    record(units > 0 ? "CART_ADD" : "CART_REMOVE", { skuId: line.skuId, quantity: Math.abs(units) });
    warn("");
    cartPage();
  };
  return element("div.line", {},
    element("div", {}, element("a", { href: link({ sku: line.skuId }) }, line.name),
      line.options && element("small", {}, variant(line)),
      quote && !quoted && element("small.alert", {}, "No longer sold. Please remove it."),
      quoted?.personalized && element("small", {}, "Your personal price"),
      quoted?.available < line.quantity &&
        element("small.alert", {}, quoted.available > 0 ? `Only ${quoted.available} left` : "Sold out")),
    element("input", { type: "number", min: 1, max: 99, required: true, value: line.quantity, ariaLabel: "Quantity",
      onchange: ({ target }) => target.reportValidity() && change(target.valueAsNumber) }),
    element("button.quiet", { onclick: () => change(0) }, "Remove"),
    element("b", {}, quoted && format(quoted.total)));
}

/** @type {() => Promise<void>} */
export async function cartPage() {
  if (localStorage.order) return placeOrder(JSON.parse(localStorage.order));
  const cart = localStorage.cart;
  const lines = cartLines();
  if (lines.length === 0) return show(element("h1", {}, "Your cart is empty"));
  document.querySelector("#order")?.setAttribute("disabled", "");
  // Without a quote the lines are still shown, so that one which has lost its price can be removed.
  const quote = await post("quote", { lines, visitorId }).catch((error) => { warn(error.message); return null; });
  if (cart !== localStorage.cart) return cartPage();
  show(element("div.cart", {}, element("h1", {}, "Your cart"),
    lines.map((line) => cartLine(line, quote)),
    amount(quote?.totals?.discount) > 0 && element("p", {}, `Includes a discount of ${format(quote.totals.discount)}`),
    quote?.order && element("p.row", {}, element("b", { id: "total" }, `Total ${format(quote.totals.total)}`),
      element("button", {
        id: "order",
        disabled: quote.lines.length < lines.length || lines.some((line, index) => quote.lines[index].available < line.quantity),
        // Another tab may have changed or ordered the cart.
        onclick: () => cart === localStorage.cart && !localStorage.order ? placeOrder(quote.order) : cartPage(),
      }, "Place order"))));
}
