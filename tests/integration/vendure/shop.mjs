// SPDX-License-Identifier: Apache-2.0
// A Vendure shop in this process, and what its shoppers and staff do over HTTP.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";

import { bootstrap, NoopSessionCacheStrategy, PaymentMethodHandler } from "@vendure/core";

export const log = [];
export let url;

class Session {
  headers = { "content-type": "application/json" };

  constructor(api) {
    this.api = api;
  }

  async query(query) {
    const response = await fetch(`${url}/${this.api}`, { method: "POST", headers: this.headers, body: JSON.stringify({ query }) });
    const token = response.headers.get("vendure-auth-token");
    if (token) this.headers.authorization = `Bearer ${token}`;
    const { data, errors } = await response.json();
    if (errors) throw new Error(`${errors[0].message}: ${query}`);
    return Object.values(data)[0];
  }

  async mutate(call, fields = "") {
    const result = await this.query(`mutation { ${call} { __typename ${fields} } }`);
    assert.doesNotMatch(result.__typename ?? "", /Error$/, `${call}: ${JSON.stringify(result)}`);
    return result;
  }
}

export const admin = new Session("admin-api");
export const visitor = new Session("shop-api");

export async function start(plugins, { migrate }) {
  const note = (message) => {
    log.push(message);
    console.error(message);
  };
  const card = new PaymentMethodHandler({
    code: "card", description: [], args: {},
    createPayment: (_ctx, _order, amount) => ({ amount, state: "Settled" }),
    settlePayment: () => ({ success: true }),
    createRefund: () => ({ state: "Settled" }),
  });
  const app = await bootstrap({
    apiOptions: { hostname: "127.0.0.1", port: 0 },
    authOptions: {
      tokenMethod: "bearer",
      superadminCredentials: { identifier: "staff", password: "only for this test" },
      sessionCacheStrategy: new NoopSessionCacheStrategy(), // a cached session loses its cart when a payment rolls back
    },
    dbConnectionOptions: { type: "postgres", host: process.env.PGHOST, synchronize: migrate, poolSize: 40 },
    paymentOptions: { paymentMethodHandlers: [card] },
    logger: { error: note, warn: note, info() {}, verbose() {}, debug() {} },
    plugins,
  });
  url = await app.getUrl();
  await admin.mutate('login(username: "staff", password: "only for this test")');
  return app;
}

const named = (name, more = "") => `translations: [{languageCode: en, name: "${name}" ${more}}]`;
const operation = (code, values = {}) =>
  `{code: "${code}", arguments: [${Object.entries(values).map(([name, value]) => `{name: "${name}", value: "${value}"}`)}]}`;

export async function furnish() {
  for (const call of [
    'createZone(input: {name: "all"})',
    "updateChannel(input: {id: 1, defaultTaxZoneId: 1, defaultShippingZoneId: 1, pricesIncludeTax: true})",
    'createTaxCategory(input: {name: "standard", isDefault: true})',
    'createTaxRate(input: {name: "VAT", enabled: true, value: 25, categoryId: 1, zoneId: 1})',
    `createPaymentMethod(input: {code: "card", enabled: true, handler: ${operation("card")}, ${named("Card")}})`,
    `createShippingMethod(input: {code: "post", fulfillmentHandler: "manual-fulfillment", ${named("Post")},
      checker: ${operation("default-shipping-eligibility-checker", { orderMinimum: 0 })},
      calculator: ${operation("default-shipping-calculator", { rate: 500, includesTax: "auto", taxRate: 0 })}})`,
    `createPromotion(input: {enabled: true, couponCode: "THIRTY", conditions: [], ${named("Thirty")},
      actions: [${operation("order_percentage_discount", { discount: 30 })}]})`,
  ]) await admin.mutate(call);
}

/** Every variant costs 100.00 and has the same blank SKU code. */
export async function createVariant(stock, more = "") {
  const product = await admin.mutate(`createProduct(input: {${named("Mug", `slug: "${randomUUID()}", description: ""`)}})`, "id");
  const [{ id }] = await admin.mutate(`createProductVariants(input: [{productId: ${product.id}, sku: "", price: 10000,
    stockOnHand: ${stock}, ${named("Mug")} ${more}}])`, "id");
  return id;
}

export const updateVariant = (id, fields) => admin.mutate(`updateProductVariants(input: [{id: ${id}, ${fields}}])`);
export const cancelFulfilment = (id) => admin.mutate(`transitionFulfillmentToState(id: ${id}, state: "Cancelled")`);

class Order extends Session {
  /** Returns the reason if the shop refuses. */
  async checkOut() {
    return (await this.query(`mutation { transitionOrderToState(state: "ArrangingPayment") {
      ... on OrderStateTransitionError { transitionError } } }`)).transitionError;
  }

  async pay() {
    Object.assign(this, await this.mutate('addPaymentToOrder(input: {method: "card", metadata: {}})', "... on Order { payments { id } }"));
  }

  units(quantity) {
    return `[{orderLineId: ${this.lines[0].id}, quantity: ${quantity}}]`;
  }

  async ship(quantity) {
    const handler = operation("manual-fulfillment", { method: "post", trackingCode: "1" });
    const call = `addFulfillmentToOrder(input: {lines: ${this.units(quantity)}, handler: ${handler}})`;
    return (await admin.mutate(call, "... on Fulfillment { id }")).id;
  }

  cancel(quantity) {
    return admin.mutate(`cancelOrder(input: {orderId: ${this.id} ${quantity ? `lines: ${this.units(quantity)}` : ""}})`);
  }

  refund(amount, more = "") {
    return admin.mutate(`refundOrder(input: {paymentId: ${this.payments[0].id}, amount: ${amount}, shipping: 0, adjustment: 0 ${more}})`);
  }

  async modify(change) {
    await admin.mutate(`transitionOrderToState(id: ${this.id}, state: "Modifying")`);
    await admin.mutate(`modifyOrder(input: {orderId: ${this.id}, dryRun: false, refund: {paymentId: ${this.payments[0].id}}, ${change}})`);
  }
}

export async function cart(variants, quantity = 1, coupon = "") {
  const order = new Order("shop-api");
  for (const variant of [variants].flat()) await order.mutate(`addItemToOrder(productVariantId: ${variant}, quantity: ${quantity})`);
  await order.mutate(`setCustomerForOrder(input: {emailAddress: "${randomUUID()}@shop.test", firstName: "A", lastName: "B"})`);
  if (coupon) await order.mutate(`applyCouponCode(couponCode: "${coupon}")`);
  const fields = "... on Order { id code lines { id } customer { id } }";
  return Object.assign(order, await order.mutate("setOrderShippingMethod(shippingMethodId: [1])", fields));
}

export async function buy(...contents) {
  const order = await cart(...contents);
  assert.equal(await order.checkOut(), undefined);
  await order.pay();
  return order;
}

/** All shoppers check out at once, and those who may then pay. Returns how many paid. */
export async function race(variant, shoppers) {
  const carts = await Promise.all(Array.from({ length: shoppers }, () => cart(variant)));
  const refusals = await Promise.all(carts.map((each) => each.checkOut()));
  for (const refusal of refusals.filter(Boolean)) assert.match(refusal, /no longer in stock/);
  return (await Promise.all(carts.filter((_, i) => !refusals[i]).map((each) => each.pay()))).length;
}
