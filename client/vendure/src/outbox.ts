// SPDX-License-Identifier: Apache-2.0
// Notes what has changed, in the transaction that changes it. An entry has no payload: the relay reads the current state.
import { Injectable, type OnModuleInit, type Type } from "@nestjs/common";
import {
  EventBus, FulfillmentStateTransitionEvent, GlobalSettingsEvent, type ID, type Order, OrderEvent,
  OrderLine, OrderLineEvent, OrderPlacedEvent, PaymentStateTransitionEvent, ProductEvent, ProductVariant,
  ProductVariantEvent, RefundStateTransitionEvent, type RequestContext, StockLocationEvent, StockMovementEvent,
  TransactionalConnection, type VendureEvent,
} from "@vendure/core";
import { Column, Entity, In, Index, PrimaryGeneratedColumn } from "typeorm";

type Kind = "order" | "variant" | "release";
const INSERT_ROWS_MAX = 1000;

@Entity("souk_outbox")
@Index(["attempts", "id"])
export class OutboxEntry {
  @PrimaryGeneratedColumn({ type: "bigint" }) id!: string;
  @Column("varchar") kind!: Kind;
  /** The id of the order, the variant or the hold. */
  @Column("varchar") subject!: string;
  @Column("timestamptz", { default: () => "now()" }) createdAt!: Date;
  @Column("timestamptz", { default: () => "now()" }) dueAt!: Date;
  @Column("int", { default: 0 }) attempts!: number;
  @Column("text", { nullable: true }) error!: string | null;
}

@Injectable()
export class Outbox implements OnModuleInit {
  constructor(private readonly connection: TransactionalConnection, private readonly events: EventBus) {}

  async add(ctx: RequestContext, kind: Kind, ids: ID[]): Promise<void> {
    const rows = [...new Set(ids.map(String))].map((subject) => ({ kind, subject }));
    for (let at = 0; at < rows.length; at += INSERT_ROWS_MAX) {
      await this.connection.getRepository(ctx, OutboxEntry).insert(rows.slice(at, at + INSERT_ROWS_MAX));
    }
  }

  /** Includes deleted variants, because old orders name them. */
  async addVariants(ctx: RequestContext, where: { productId?: ID } = {}): Promise<void> {
    const variants = await this.connection.getRepository(ctx, ProductVariant)
      .find({ select: { id: true }, where, loadEagerRelations: false });
    await this.add(ctx, "variant", variants.map((variant) => variant.id));
  }

  onModuleInit(): void {
    const orderChanged = (event: { ctx: RequestContext; order: Order }) =>
      this.add(event.ctx, "order", event.order.orderPlacedAt ? [event.order.id] : []);
    this.on(OrderPlacedEvent, orderChanged);
    this.on(OrderLineEvent, orderChanged);
    this.on(PaymentStateTransitionEvent, orderChanged);
    this.on(RefundStateTransitionEvent, orderChanged);
    this.on(OrderEvent, ({ ctx, entity }) => orderChanged({ ctx, order: entity }));
    this.on(FulfillmentStateTransitionEvent, async ({ ctx, fulfillment, toState }) => {
      const lines = await this.connection.getRepository(ctx, OrderLine).find({
        where: { id: In(fulfillment.lines.map((line) => line.orderLineId)) }, relations: ["order"],
      });
      await this.add(ctx, "order", lines.map((line) => line.order.id));
      // Souk assumes that a count since the shipment has found these units, but Vendure's counter lacked them.
      if (toState === "Cancelled") await this.add(ctx, "variant", lines.map((line) => line.productVariantId));
    });
    this.on(ProductVariantEvent, ({ ctx, entity }) => this.add(ctx, "variant", entity.map((variant) => variant.id)));
    this.on(ProductEvent, ({ ctx, entity }) => this.addVariants(ctx, { productId: entity.id }));
    this.on(GlobalSettingsEvent, ({ ctx }) => this.addVariants(ctx));
    this.on(StockLocationEvent, async ({ ctx, type }) => {
      if (type === "deleted") await this.addVariants(ctx);
    });
    this.on(StockMovementEvent, async ({ ctx, type, stockMovements }) => {
      if (type === "ADJUSTMENT") await this.add(ctx, "variant", stockMovements.map((each) => each.productVariant.id));
    });
  }

  /** Unlike a subscriber, a blocking handler runs inside the publisher's transaction. */
  private on<Event extends VendureEvent>(event: Type<Event>, handler: (event: Event) => Promise<void>): void {
    this.events.registerBlockingEventHandler({ event, id: `souk-${event.name}`, handler });
  }
}
