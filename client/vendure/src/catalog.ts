// SPDX-License-Identifier: Apache-2.0
// Copies a variant and its stock to Souk. Vendure's SKU codes may be blank or repeated, so the SKU id is the variant's id.
import { timestampFromDate } from "@bufbuild/protobuf/wkt";
import { Inject, Injectable } from "@nestjs/common";
import {
  ConfigService, GlobalSettingsService, type ID, ProductPriceApplicator, ProductVariant, RequestContextService,
  StockLevel, StockMovement, TransactionalConnection, TranslatorService,
} from "@vendure/core";
import { SkuState, SkuTracking } from "souk-client/v1";
import { MoreThanOrEqual } from "typeorm";

import { sum, toMoney } from "./money.js";
import { OPTIONS, type Settings } from "./options.js";
import { inSnapshot } from "./snapshot.js";

// A transaction that has been open for longer, such as a backup, is assumed to ship nothing.
const OLDEST_TRANSACTION = `
  SELECT coalesce(min(xact_start), now()) AS time FROM pg_stat_activity
  WHERE datname = current_database() AND xact_start > now() - interval '1 minute'`;

@Injectable()
export class Catalog {
  constructor(
    @Inject(OPTIONS) private readonly settings: Settings,
    private readonly connection: TransactionalConnection,
    private readonly config: ConfigService,
    private readonly contexts: RequestContextService,
    private readonly globalSettings: GlobalSettingsService,
    private readonly prices: ProductPriceApplicator,
    private readonly translator: TranslatorService,
  ) {}

  async sync(id: ID): Promise<void> {
    const ctx = await this.contexts.create({ apiType: "admin" });
    const variant = await this.connection.getRepository(ctx, ProductVariant).findOne({
      where: { id }, relations: ["product", "taxCategory"],
    });
    if (!variant) return;
    await this.prices.applyChannelPriceAndTax(variant, ctx);
    const defaults = await this.globalSettings.getSettings(ctx);
    const tracked = variant.trackInventory === "INHERIT" ? defaults.trackInventory : variant.trackInventory === "TRUE";
    const forSale = [variant, variant.product].every((each) => each.enabled && !each.deletedAt);
    await this.settings.warehouse.upsertSku({
      sku: {
        skuId: String(id),
        productId: String(variant.productId),
        name: this.translator.translate(variant, ctx).name,
        state: forSale ? SkuState.ACTIVE : SkuState.RETIRED,
        tracking: tracked ? SkuTracking.TRACKED : SkuTracking.UNTRACKED,
        price: toMoney(variant.priceWithTax, variant.currencyCode, this.config.entityOptions.moneyStrategy?.precision),
      },
      updateMask: { paths: ["product_id", "name", "state", "tracking", "price"] },
    });
    if (!tracked) return;
    const threshold = (variant.useGlobalOutOfStockThreshold ? defaults : variant).outOfStockThreshold;
    const { onHand, time } = await this.count(id);
    await this.settings.warehouse.setStock({
      skuId: String(id),
      locationId: this.settings.locationId,
      onHandChange: { case: "onHand", value: BigInt(Math.max(0, onHand)) },
      safetyStockChange: { case: "safetyStock", value: BigInt(Math.max(0, threshold)) },
      backorderLimitChange: { case: "backorderLimit", value: BigInt(Math.max(0, -threshold)) },
      occurredTime: timestampFromDate(time),
    });
  }

  /**
   * Souk deducts the shipments that are dated after a count, and a shipment has the time at which its transaction
   * began. So the count is dated before every open transaction, and later shipments are added back to it.
   */
  private async count(id: ID): Promise<{ onHand: number; time: Date }> {
    const [{ time }] = await this.connection.rawConnection.query<{ time: Date }[]>(OLDEST_TRANSACTION);
    return inSnapshot(this.connection, async (manager) => {
      const levels = await manager.findBy(StockLevel, { productVariantId: id });
      const later = await manager.findBy(StockMovement, { productVariant: { id }, createdAt: MoreThanOrEqual(time) });
      if (later.some((movement) => movement.type === "CANCELLATION")) {
        throw new Error("units came back during the count, so it will be repeated");
      }
      const shipped = -sum(later.filter((movement) => movement.type === "SALE").map((sale) => sale.quantity));
      return { onHand: sum(levels.map((level) => level.stockOnHand)) + shipped, time };
    });
  }
}
