// SPDX-License-Identifier: Apache-2.0
// Reserves an order's units while its payment is arranged. Holds are found by their owner, so a rollback loses no id.
import { type Injector, Logger, type Order, type OrderProcess, type OrderState, type OrderTransitionData } from "@vendure/core";
import { type CallOptions, SoukError } from "souk-client";
import { HoldState } from "souk-client/v1";

import { LOG_CONTEXT, type Settings } from "./options.js";
import { Outbox } from "./outbox.js";

function ownerOf(settings: Settings, code: string): string {
  return `${settings.source}:${code}`;
}

export async function heldFor(settings: Settings, code: string, options: CallOptions = {}): Promise<string[]> {
  const ids = [];
  for await (const hold of settings.storefront.listHoldsAll({ owner: ownerOf(settings, code) }, options)) {
    if (hold.state === HoldState.HELD) ids.push(hold.holdId);
  }
  return ids;
}

export function holdHasEnded(error: unknown): boolean {
  return error instanceof SoukError && (error.reason === "HOLD_EXPIRED" || error.reason.startsWith("HOLD_ALREADY_"));
}

export class Checkout implements OrderProcess<OrderState> {
  private outbox!: Outbox;

  constructor(private readonly settings: Settings) {}

  init(injector: Injector): void {
    this.outbox = injector.get(Outbox);
  }

  /** Returning a message refuses the transition. */
  async onTransitionStart(_from: OrderState, to: OrderState, { order }: OrderTransitionData): Promise<string | void> {
    if (to !== "ArrangingPayment") return;
    try {
      await this.reserve(order);
    } catch (error) {
      const soldOut = error instanceof SoukError && ["INSUFFICIENT_STOCK", "SKU_NOT_ACTIVE"].includes(error.reason);
      const enforce = this.settings.mode === "enforce";
      if (enforce && soldOut) return "Some items of this order are no longer in stock";
      Logger.warn(`Order ${order.code} ${soldOut ? "would be refused" : "has no hold"}: ${error}`, LOG_CONTEXT);
      if (enforce && this.settings.whenUnavailable === "refuse") return "Stock cannot be checked now, please try again";
    }
  }

  async onTransitionEnd(from: OrderState, to: OrderState, { ctx, order }: OrderTransitionData): Promise<void> {
    if (from !== "ArrangingPayment" || (to !== "AddingItems" && to !== "Cancelled")) return;
    const held = await heldFor(this.settings, order.code, { timeoutMs: this.settings.timeoutMs }).catch((error) => {
      Logger.warn(`The hold of order ${order.code} is left to expire: ${error}`, LOG_CONTEXT);
      return [];
    });
    await this.outbox.add(ctx, "release", held);
  }

  private async reserve(order: Order): Promise<void> {
    const { storefront, locationId, holdSeconds, timeoutMs } = this.settings;
    const deadline = performance.now() + timeoutMs;
    const create = (replaces: string[]) => storefront.createHold({
      owner: ownerOf(this.settings, order.code),
      reference: order.code,
      ttl: { seconds: BigInt(holdSeconds) },
      allowBackorder: true,
      replaces,
      lines: order.lines.filter((line) => line.quantity > 0).map((line) => ({
        reference: String(line.id), skuId: String(line.productVariantId), locationId, quantity: BigInt(line.quantity),
      })),
    }, { timeoutMs: deadline - performance.now() });
    const earlier = await heldFor(this.settings, order.code, { timeoutMs });
    try {
      await create(earlier.slice(0, 1));
    } catch (error) {
      if (!holdHasEnded(error)) throw error;
      await create([]);
    }
  }
}
