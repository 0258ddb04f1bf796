// SPDX-License-Identifier: Apache-2.0
// Delivers the outbox to Souk, at least once. Every process runs a relay, and a lock lets one work at a time.
import { setTimeout as sleep } from "node:timers/promises";

import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from "@nestjs/common";
import { Logger, TransactionalConnection } from "@vendure/core";
import { SoukError } from "souk-client";
import { type EntityManager, Raw } from "typeorm";

import { Catalog } from "./catalog.js";
import { heldFor, holdHasEnded } from "./checkout.js";
import { LOG_CONTEXT, OPTIONS, type Settings } from "./options.js";
import { Orders } from "./orders.js";
import { OutboxEntry } from "./outbox.js";

const POLL_MS = 250;
const BATCH_ENTRIES_MAX = 100;
const BATCH_MAX_MS = 1000;
const RETRY_MAX_S = 60;

@Injectable()
export class Relay implements OnApplicationBootstrap, OnModuleDestroy {
  private stopped = false;
  private running?: Promise<void>;

  constructor(
    @Inject(OPTIONS) private readonly settings: Settings,
    private readonly connection: TransactionalConnection,
    private readonly catalog: Catalog,
    private readonly orders: Orders,
  ) {}

  onApplicationBootstrap(): void {
    this.running = this.run();
  }

  async onModuleDestroy(): Promise<void> {
    this.stopped = true;
    await this.running;
  }

  private async run(): Promise<void> {
    while (!this.stopped) {
      try {
        if (await this.connection.rawConnection.transaction((manager) => this.deliverBatch(manager))) continue;
      } catch (error) {
        Logger.error(`Cannot process the outbox: ${error}`, LOG_CONTEXT);
      }
      await sleep(POLL_MS);
    }
  }

  /** Returns whether there was work. New entries go first, so that failing ones cannot starve them. */
  private async deliverBatch(manager: EntityManager): Promise<boolean> {
    const [{ locked }] = await manager.query<{ locked: boolean }[]>(
      "SELECT pg_try_advisory_xact_lock(hashtext('souk_outbox')) AS locked");
    if (!locked) return false;
    const entries = await manager.find(OutboxEntry, {
      where: { dueAt: Raw((column) => `${column} <= now()`) }, order: { attempts: "ASC", id: "ASC" }, take: BATCH_ENTRIES_MAX,
    });
    const deadline = performance.now() + BATCH_MAX_MS;
    for (const entry of entries) {
      if (performance.now() > deadline) break;
      // These were all committed before the subject is read, so the first one covers the others.
      const same = entries.filter(({ kind, subject }) => kind === entry.kind && subject === entry.subject);
      if (same[0] !== entry) continue;
      const ids = same.map(({ id }) => id);
      await this.deliver(entry).then(() => manager.delete(OutboxEntry, ids), (error) => {
        Logger.warn(`Cannot deliver ${entry.kind} ${entry.subject}: ${error}`, LOG_CONTEXT);
        const dueAt = new Date(Date.now() + 1000 * Math.min(2 ** entry.attempts, RETRY_MAX_S));
        return manager.update(OutboxEntry, ids, { attempts: entry.attempts + 1, error: String(error), dueAt });
      });
    }
    return entries.length > 0;
  }

  private deliver({ kind, subject }: OutboxEntry): Promise<void> {
    switch (kind) {
      case "order": return this.record(subject);
      case "variant": return this.catalog.sync(subject);
      case "release": return this.release(subject);
    }
  }

  private async record(id: string): Promise<void> {
    const order = await this.orders.read(id);
    if (!order) return;
    const [holdId = "", ...spare] = await heldFor(this.settings, order.orderNumber);
    const response = await this.settings.warehouse.recordOrder({ order: { ...order, holdId } });
    if (response.order && response.order.version > order.version) {
      throw new Error(`Souk has the later version ${response.order.version}; check the database's clock`);
    }
    if (response.backordered > 0n) {
      Logger.warn(`Order ${order.orderNumber} has backordered units: ${response.backordered}`, LOG_CONTEXT);
    }
    for (const each of spare) await this.release(each);
  }

  private async release(holdId: string): Promise<void> {
    try {
      await this.settings.storefront.releaseHold({ holdId });
    } catch (error) {
      const forgotten = error instanceof SoukError && error.reason === "NOT_FOUND";
      if (!forgotten && !holdHasEnded(error)) throw error;
    }
  }
}
