// SPDX-License-Identifier: Apache-2.0
// Translates the lines of a Vendure order into Souk's counts and amounts. It does no I/O.
import { type ID, idsAreEqual, type Order, OrderLine } from "@vendure/core";

import { spread, sum } from "./money.js";

/** A fulfilment or a cancellation. */
export interface Step {
  createdAt: Date;
  lines: { orderLineId: ID; quantity: number }[];
}

/** The fields have the meanings of souk.v1.OrderLine. Amounts are in Vendure's units. */
export interface LineState {
  line: OrderLine;
  quantity: number;
  shipped: number;
  cancelled: number;
  returned: number;
  total: number;
  refund: number;
  shipMs: number;
  returnMs: number;
}

function tally(steps: Step[], line: OrderLine): { units: number; latestMs: number } {
  const parts = steps.flatMap((step) => step.lines
    .filter((part) => idsAreEqual(part.orderLineId, line.id) && part.quantity > 0)
    .map((part) => ({ units: part.quantity, ms: step.createdAt.getTime() })));
  return { units: sum(parts.map((part) => part.units)), latestMs: Math.max(0, ...parts.map((part) => part.ms)) };
}

/** For each line, the money that was refunded for units that the customer keeps. */
function goodwill(order: Order): number[] {
  const payments = order.payments.filter((payment) => ["Authorized", "Settled"].includes(payment.state));
  const refunds = payments.flatMap((payment) => payment.refunds).filter((refund) => refund.state === "Settled");
  const owed = Math.max(0, sum(payments.map((payment) => payment.amount)) - order.totalWithTax);
  const shipping = Math.min(sum(refunds.map((refund) => refund.shipping)), order.shippingWithTax);
  const amount = Math.max(0, sum(refunds.map((refund) => refund.total)) - owed - shipping);
  const kept = order.lines.map((line) => line.proratedLinePriceWithTax);
  const named = spread(amount, order.lines.map((line, i) => (tally(refunds, line).units > 0 ? kept[i] : 0)));
  const rest = spread(amount - sum(named), kept.map((value, i) => value - named[i]));
  return named.map((value, i) => value + rest[i]);
}

/** Vendure prices an empty line without its discounts, so this prices a copy that has units. */
function valueOf(line: OrderLine, quantity: number): number {
  const { listPrice, listPriceIncludesTax, adjustments, taxLines } = line;
  const orderPlacedQuantity = Math.max(line.orderPlacedQuantity, line.quantity);
  return new OrderLine({ listPrice, listPriceIncludesTax, adjustments, taxLines, orderPlacedQuantity, quantity })
    .proratedLinePriceWithTax;
}

/** A cancellation lowers a Vendure line's quantity. It takes open units first, and any others are returns. */
export function lineStates(order: Order, cancellations: Step[]): LineState[] {
  const fulfilments = order.fulfillments.filter(({ state }) => state !== "Created" && state !== "Cancelled");
  const extra = goodwill(order);
  return order.lines.map((line, i) => {
    const shipped = tally(fulfilments, line);
    const removed = tally(cancellations, line);
    const returned = Math.max(0, shipped.units - line.quantity);
    const gone = Math.max(removed.units, returned);
    const kept = line.proratedLinePriceWithTax;
    const total = Math.max(kept, valueOf(line, line.quantity + gone));
    return {
      line,
      quantity: line.quantity + gone,
      shipped: shipped.units,
      cancelled: gone - returned,
      returned,
      total,
      refund: total - kept + extra[i],
      shipMs: shipped.latestMs,
      returnMs: returned > 0 ? removed.latestMs : 0,
    };
  });
}
