// SPDX-License-Identifier: Apache-2.0
// Recommendations in the Shop API.
import { Inject } from "@nestjs/common";
import { Args, Query, Resolver } from "@nestjs/graphql";
import {
  Ctx, CustomerService, type ID, Logger, type ProductVariant, ProductVariantService, RequestContext, UserInputError,
} from "@vendure/core";
import { parse } from "graphql";
import { SoukError } from "souk-client";

import { LOG_CONTEXT, OPTIONS, type Settings } from "./options.js";

export const shopSchema = parse(`
  extend type Query {
    "Recommends variants that are in stock, best first. The list is empty if Souk is unavailable."
    soukRecommendations(placement: String! = "for-you", variantIds: [ID!]! = [], count: Int! = 10): [ProductVariant!]!
  }
`);

interface Arguments {
  placement: string;
  variantIds: ID[];
  count: number;
}

@Resolver()
export class ShopResolver {
  constructor(
    @Inject(OPTIONS) private readonly settings: Settings,
    private readonly customers: CustomerService,
    private readonly variants: ProductVariantService,
  ) {}

  @Query()
  async soukRecommendations(@Ctx() ctx: RequestContext, @Args() args: Arguments): Promise<ProductVariant[]> {
    const ids = await this.recommend(ctx, args);
    const found = await this.variants.findByIds(ctx, ids);
    return ids.flatMap((id) => found.filter((variant) => String(variant.id) === id && variant.enabled && !variant.deletedAt));
  }

  private async recommend(ctx: RequestContext, { placement, variantIds, count }: Arguments): Promise<string[]> {
    const customer = ctx.activeUserId ? await this.customers.findOneByUserId(ctx, ctx.activeUserId) : undefined;
    try {
      const { items } = await this.settings.storefront.recommend({
        placement,
        count,
        seeds: variantIds.map(String),
        actor: customer && { case: "customerId", value: String(customer.id) },
        stock: { locationIds: [this.settings.locationId] },
      }, { timeoutMs: this.settings.timeoutMs });
      return items.map((item) => item.skuId);
    } catch (error) {
      if (error instanceof SoukError && error.reason === "INVALID") throw new UserInputError(error.message);
      Logger.warn(`No recommendations: ${error}`, LOG_CONTEXT);
      return [];
    }
  }
}
