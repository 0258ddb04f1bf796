// SPDX-License-Identifier: Apache-2.0
// What an administrator needs to move the shop: the takeover, the state of the outbox, and the dump of orders.
import type { ServerResponse } from "node:http";
import { pipeline } from "node:stream/promises";

import { Controller, Get, Res } from "@nestjs/common";
import { Mutation, Query, Resolver } from "@nestjs/graphql";
import { Allow, Ctx, Logger, Permission, RequestContext, Transaction, TransactionalConnection } from "@vendure/core";
import { parse } from "graphql";
import { MoreThan } from "typeorm";

import { LOG_CONTEXT } from "./options.js";
import { Orders } from "./orders.js";
import { Outbox, OutboxEntry } from "./outbox.js";

const FAILURES_MAX = 100;

export const adminSchema = parse(`
  type SoukFailure { kind: String!, subject: String!, createdAt: DateTime!, attempts: Int!, error: String! }
  type SoukOutbox {
    "The number of changes that Souk does not have yet, including the failed ones."
    pending: Int!
    "The oldest ${FAILURES_MAX} changes whose last delivery failed."
    failures: [SoukFailure!]!
  }
  extend type Query { soukOutbox: SoukOutbox! }
  extend type Mutation {
    "Queues every variant and placed order for Souk, and returns the number of orders. It is safe to repeat."
    soukTakeOver: Int!
  }
`);

@Resolver()
export class AdminResolver {
  constructor(
    private readonly connection: TransactionalConnection,
    private readonly orders: Orders,
    private readonly outbox: Outbox,
  ) {}

  @Query()
  @Allow(Permission.ReadSystem)
  async soukOutbox(@Ctx() ctx: RequestContext): Promise<{ pending: number; failures: OutboxEntry[] }> {
    const entries = this.connection.getRepository(ctx, OutboxEntry);
    const failures = await entries.find({ where: { attempts: MoreThan(0) }, order: { id: "ASC" }, take: FAILURES_MAX });
    return { pending: await entries.count(), failures };
  }

  @Transaction()
  @Mutation()
  @Allow(Permission.SuperAdmin)
  async soukTakeOver(@Ctx() ctx: RequestContext): Promise<number> {
    const ids = await this.orders.placedIds();
    await this.outbox.addVariants(ctx);
    await this.outbox.add(ctx, "order", ids);
    // A line has one ship time. If it ships again during the takeover, only a later count gets its stock right.
    await this.outbox.addVariants(ctx);
    return ids.length;
  }
}

@Controller("souk")
export class DumpController {
  constructor(private readonly orders: Orders) {}

  /** A failure aborts the response, so that the caller cannot mistake a part for the whole. */
  @Get("orders.jsonl")
  @Allow(Permission.SuperAdmin)
  async dump(@Res() response: ServerResponse): Promise<void> {
    response.setHeader("content-type", "application/jsonl");
    await pipeline(this.orders.dump(), response)
      .catch((error) => Logger.error(`The dump of orders failed: ${error}`, LOG_CONTEXT));
  }
}
