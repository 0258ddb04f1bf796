// SPDX-License-Identifier: Apache-2.0
// Reads placed orders from the shop's tables, as RecordOrder takes them.
import { create, toJsonString } from "@bufbuild/protobuf";
import { timestampFromDate, timestampFromMs } from "@bufbuild/protobuf/wkt";
import { Inject, Injectable } from "@nestjs/common";
import { ConfigService, type ID, Order, TransactionalConnection } from "@vendure/core";
import { OrderHistoryEntry } from "@vendure/core/dist/entity/history-entry/order-history-entry.entity.js";
import * as v1 from "souk-client/v1";
import { IsNull, Not } from "typeorm";

import { toMoney } from "./money.js";
import { OPTIONS, type Settings } from "./options.js";
import { lineStates, type Step } from "./order-lines.js";
import { inSnapshot } from "./snapshot.js";

@Injectable()
export class Orders {
  constructor(
    @Inject(OPTIONS) private readonly settings: Settings,
    private readonly connection: TransactionalConnection,
    private readonly config: ConfigService,
  ) {}

  /** Oldest first, which is the order in which they get stock. */
  async placedIds(): Promise<ID[]> {
    const orders = await this.connection.rawConnection.getRepository(Order).find({
      select: { id: true }, where: { orderPlacedAt: Not(IsNull()) }, order: { orderPlacedAt: "ASC" },
    });
    return orders.map((order) => order.id);
  }

  /** The version is the time of reading. Returns nothing for a cart or a deleted order. */
  read(id: ID): Promise<v1.Order | undefined> {
    return inSnapshot(this.connection, async (manager, time) => {
      const [order] = await manager.find(Order, {
        where: { id },
        relations: ["lines", "customer", "fulfillments.lines", "payments.refunds.lines"],
        order: { lines: { id: "ASC" } },
      });
      if (!order?.orderPlacedAt) return undefined;
      const history = await manager.findBy(OrderHistoryEntry, { order: { id } });
      const cancellations = history.filter((entry) => entry.type === "ORDER_CANCELLATION")
        .map((entry): Step => ({ createdAt: entry.createdAt, lines: entry.data.lines ?? [] }));
      const precision = this.config.entityOptions.moneyStrategy?.precision;
      const customer = order.customer?.deletedAt ? undefined : order.customer;
      return create(v1.OrderSchema, {
        source: this.settings.source,
        orderNumber: order.code,
        version: BigInt(time.getTime()),
        buyer: customer ? { actor: { case: "customerId", value: String(customer.id) } } : undefined,
        orderTime: timestampFromDate(order.orderPlacedAt),
        updateTime: timestampFromMs(Math.max(order.orderPlacedAt.getTime(), ...history.map((entry) => +entry.createdAt))),
        lines: lineStates(order, cancellations).map((state) => ({
          reference: String(state.line.id),
          skuId: String(state.line.productVariantId),
          locationId: this.settings.locationId,
          quantity: BigInt(state.quantity),
          shipped: BigInt(state.shipped),
          cancelled: BigInt(state.cancelled),
          returned: BigInt(state.returned),
          total: toMoney(state.total, order.currencyCode, precision),
          refund: toMoney(state.refund, order.currencyCode, precision),
          shipTime: state.shipMs ? timestampFromMs(state.shipMs) : undefined,
          returnTime: state.returnMs ? timestampFromMs(state.returnMs) : undefined,
        })),
      });
    });
  }

  /** Yields the lines of a file for `souk import orders`. */
  async *dump(): AsyncGenerator<string, void> {
    for (const id of await this.placedIds()) {
      const order = await this.read(id);
      if (order) yield `${toJsonString(v1.OrderSchema, order, { useProtoFieldName: true })}\n`;
    }
  }
}
