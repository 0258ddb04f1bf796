// SPDX-License-Identifier: Apache-2.0
import type { TransactionalConnection } from "@vendure/core";
import type { EntityManager } from "typeorm";

/** Runs `read` on one consistent state of the shop's tables, and passes it the database's time of that state. */
export function inSnapshot<Result>(
  connection: TransactionalConnection, read: (manager: EntityManager, time: Date) => Promise<Result>,
): Promise<Result> {
  return connection.rawConnection.transaction("REPEATABLE READ", async (manager) => {
    const [{ zoned, plain }] = await manager.query<{ zoned: Date; plain: Date }[]>(
      "SELECT statement_timestamp() AS zoned, statement_timestamp()::timestamp AS plain");
    // Vendure stores times without a zone, and a shifted shipment would be on the wrong side of a count.
    if (zoned.getTime() !== plain.getTime()) throw new Error("Node.js and PostgreSQL must use the same time zone");
    return read(manager, zoned);
  });
}
