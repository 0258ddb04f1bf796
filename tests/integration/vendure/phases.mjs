// SPDX-License-Identifier: Apache-2.0
// The phases of ../vendure.sh: node phases.mjs PHASE
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";

import pg from "pg";
import { Client } from "souk-client";
import { SkuState } from "souk-client/v1";

import {
  admin, buy, cancelFulfilment, cart, createVariant, furnish, log, race, start, updateVariant, url, visitor,
} from "./shop.mjs";

// Most Vendure projects are CommonJS, so this loads the plugin as they do.
const { SoukPlugin } = createRequire(import.meta.url)("souk-vendure");
const { SOUK, NODES, NODE_PIDS, STOREFRONT_KEY, WAREHOUSE_KEY } = process.env;
const pids = NODE_PIDS.split(" ").map(Number);
const souk = new Client(NODES);
const database = new pg.Client();
const [OVERSOLD, STAPLE, DELETED] = ["1", "2", "3"];

async function until(what, condition) {
  for (const end = Date.now() + 90_000; !await condition(); await sleep(100)) assert(Date.now() < end, `waited in vain for ${what}`);
}

const outbox = () => admin.query("{ soukOutbox { pending failures { kind subject error } } }");
const delivered = () => until("an empty outbox", async () => (await outbox()).pending === 0);
const takeOver = () => admin.query("mutation { soukTakeOver }");
const recorded = async ({ code }) => (await souk.getOrder({ source: "vendure", orderNumber: code })).order;
const recommended = async (more = "") =>
  (await visitor.query(`{ soukRecommendations(count: 50 ${more}) { id name priceWithTax } }`)).map(({ id }) => id);

async function stocked(...variant) {
  const id = await createVariant(...variant);
  await delivered();
  return id;
}

async function expectStock(skuId, wanted) {
  await delivered();
  const { level } = await souk.getStockLevel({ skuId, locationId: "webshop" });
  const all = { held: 0, committed: 0, ...wanted };
  assert.deepEqual(Object.fromEntries(Object.keys(all).map((name) => [name, Number(level[name])])), all);
}

/** Compares every count and amount that is not zero. */
async function expectLines(order, ...wanted) {
  await delivered();
  const amount = (money) => (money ? (Number(money.units) * 1e9 + money.nanos) / 1e9 : 0);
  const lines = (await recorded(order)).lines.map(({ granted, shipped, cancelled, returned, backordered, sale }) => {
    const values = { granted, shipped, cancelled, returned, backordered, total: amount(sale.total), refund: amount(sale.refund) };
    return Object.fromEntries(Object.entries(values).filter(([, value]) => value).map(([name, value]) => [name, Number(value)]));
  });
  assert.deepEqual(lines, wanted);
}

async function compare() {
  await delivered();
  const dump = await (await fetch(`${url}/souk/orders.jsonl`, { headers: admin.headers })).text();
  const placed = await database.query('SELECT code FROM "order" WHERE "orderPlacedAt" IS NOT NULL');
  assert.deepEqual(dump.trim().split("\n").map((line) => JSON.parse(line).order_number).sort(), placed.rows.map(({ code }) => code).sort());
  const file = `${import.meta.dirname}/orders.jsonl`;
  await writeFile(file, dump);
  return new Promise((resolve) => execFile(SOUK, ["--address", NODES, "import", "orders", file, "--compare"],
    (error, stdout, stderr) => resolve({ equal: !error, output: stdout + stderr })));
}

async function expectNoDifference() {
  const { equal, output } = await compare();
  assert(equal, output);
}

async function expectDifferenceIn({ code }) {
  const { equal, output } = await compare();
  assert(!equal && output.includes(code), output);
}

/** Fails the action at its COMMIT, when all of the plugin's code has run. The relay is paused, so it hides no entry. */
async function rolledBack(action) {
  await database.query(`SELECT pg_advisory_lock(hashtext('souk_outbox'));
    CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'injected'; END $$;
    CREATE CONSTRAINT TRIGGER refuse AFTER INSERT ON history_entry INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION refuse()`);
  await assert.rejects(action, /injected/);
  assert.equal((await outbox()).pending, 0);
  await database.query("DROP FUNCTION refuse CASCADE; SELECT pg_advisory_unlock_all()");
}

async function withSettings(changes, action) {
  const before = { ...SoukPlugin.settings };
  Object.assign(SoukPlugin.settings, changes);
  await action().finally(() => Object.assign(SoukPlugin.settings, before));
}

async function whileFrozen(action) {
  for (const pid of pids) process.kill(pid, "SIGSTOP");
  await withSettings({ timeoutMs: 300 }, action).finally(() => pids.forEach((pid) => process.kill(pid, "SIGCONT")));
}

const alone = {
  async "the shop alone sells 3 units to 8 shoppers"() {
    await furnish();
    assert.deepEqual([await createVariant(3), await createVariant(20), await createVariant(1)], [OVERSOLD, STAPLE, DELETED]);
    assert.equal(await race(OVERSOLD, 8), 8);
    await (await buy(STAPLE, 3)).ship(2);
    await (await buy(DELETED)).ship(1);
    await admin.mutate(`deleteProductVariant(id: ${DELETED})`);
  },
};

const shadow = {
  async "the shop trades before and during the takeover, which deducts no shipment twice"() {
    const early = await buy(STAPLE);
    assert.equal((await Promise.all([takeOver(), early.ship(1)]))[0], 11);
    await expectStock(STAPLE, { onHand: 17, committed: 1 });
    await expectStock(OVERSOLD, { onHand: 3, committed: 8 });
    assert.equal((await souk.getSku({ skuId: DELETED })).sku.state, SkuState.RETIRED);
  },
  async "a receipt of 5 goes to the paid orders"() {
    await updateVariant(OVERSOLD, "stockOnHand: 8");
    await expectStock(OVERSOLD, { onHand: 8, committed: 8, available: 0 });
    await assert.rejects(souk.createHold({ lines: [{ skuId: OVERSOLD, quantity: 1n }] }), { reason: "INSUFFICIENT_STOCK" });
  },
  async "shadow mode logs what Souk would refuse, and refuses nothing"() {
    const variant = await stocked(1);
    assert.equal(await race(variant, 3), 3);
    assert.equal(log.filter((line) => line.includes("would be refused")).length, 2);
    await expectStock(variant, { onHand: 1, committed: 3 });
    await whileFrozen(() => withSettings({ whenUnavailable: "refuse" }, () => buy(STAPLE)));
    await expectStock(STAPLE, { onHand: 17, committed: 2 });
  },
  async "the dump needs an administrator"() {
    assert.equal((await fetch(`${url}/souk/orders.jsonl`)).status, 403);
  },
  "the comparison finds nothing before the switch": expectNoDifference,
};

const enforce = {
  async "3 of 8 shoppers get the 3 units"() {
    const variant = await stocked(3);
    assert.equal(await race(variant, 8), 3);
    await expectStock(variant, { onHand: 3, committed: 3 });
  },
  async "going back to the cart releases the hold"() {
    const variant = await stocked(1);
    const order = await cart(variant);
    await order.checkOut();
    await expectStock(variant, { held: 1 });
    await order.mutate('transitionOrderToState(state: "AddingItems")');
    await expectStock(variant, { available: 1 });
  },
  async "a rolled back checkout, payment, cancellation or shipment counts once when it is repeated"() {
    const variant = await stocked(3);
    const order = await cart(variant, 3);
    await rolledBack(() => order.checkOut());
    assert.equal(await order.checkOut(), undefined);
    let before = { onHand: 3, held: 3 };
    for (const [action, after] of [
      [() => order.pay(), { onHand: 3, committed: 3 }],
      [() => order.cancel(1), { onHand: 3, committed: 2 }],
      [() => order.ship(1), { onHand: 2, committed: 1 }],
    ]) {
      await rolledBack(action);
      await expectStock(variant, before);
      await action();
      await expectStock(variant, after);
      before = after;
    }
  },
  async "a payment after the hold expired and the unit was sold is a backorder"() {
    const variant = await stocked(1);
    const late = await cart(variant);
    await withSettings({ holdSeconds: 1 }, () => late.checkOut());
    await until("the expiry", async () => (await souk.getStockLevel({ skuId: variant, locationId: "webshop" })).level.held === 0n);
    const prompt = await buy(variant);
    await late.pay();
    await expectLines(prompt, { granted: 1, total: 100 });
    await expectLines(late, { granted: 1, backordered: 1, total: 100 });
  },
  async "partial and cancelled fulfilments, also across a count"() {
    const variant = await stocked(10);
    const order = await buy(variant, 3);
    const parcels = [await order.ship(1), await order.ship(2)];
    await expectStock(variant, { onHand: 7 });
    await cancelFulfilment(parcels[1]);
    await expectLines(order, { granted: 3, shipped: 1, total: 300 });
    await expectStock(variant, { onHand: 9, committed: 2 });
    await updateVariant(variant, "stockOnHand: 20");
    await delivered();
    await cancelFulfilment(parcels[0]);
    await expectStock(variant, { onHand: 21, committed: 3 });
  },
  async "a shipment that commits after a count has been read is deducted"() {
    const variant = await stocked(10);
    const order = await buy(variant);
    await delivered();
    await database.query("BEGIN; LOCK fulfillment IN SHARE MODE");
    const shipping = order.ship(1);
    await until("the shipment to wait", async () => (await database.query("SELECT FROM pg_locks WHERE NOT granted")).rowCount);
    await updateVariant(variant, "stockOnHand: 20");
    await expectStock(variant, { onHand: 20, committed: 1 });
    await database.query("COMMIT");
    await shipping;
    await expectStock(variant, { onHand: 19 });
  },
  async "the shop's coupon sets the value of a cancellation and a return"() {
    const variant = await stocked(5);
    const order = await buy(variant, 3, "THIRTY");
    await expectLines(order, { granted: 3, total: 210 });
    await order.cancel(1);
    await order.refund(7000);
    await order.ship(2);
    await expectLines(order, { granted: 3, shipped: 2, cancelled: 1, total: 210, refund: 70 });
    await order.cancel();
    await expectLines(order, { granted: 3, shipped: 2, cancelled: 1, returned: 2, total: 210, refund: 210 });
    await expectStock(variant, { onHand: 5 });
    const actor = { case: "customerId", value: order.customer.id };
    await until("the buyer's order", async () => (await souk.listOrders({ actor })).orders[0]?.orderNumber === order.code);
  },
  async "a refund without a return goes to the lines that it names, or else to all"() {
    const variants = [await stocked(5), await stocked(5)];
    const [named, unnamed] = [await buy(variants), await buy(variants)];
    await named.refund(1001, `lines: ${named.units(1)}`);
    await unnamed.refund(1001);
    await expectLines(named, { granted: 1, total: 100, refund: 10.01 }, { granted: 1, total: 100 });
    await expectLines(unnamed, { granted: 1, total: 100, refund: 5.01 }, { granted: 1, total: 100, refund: 5 });
  },
  async "a modification removes and adds units"() {
    const [first, second] = [await stocked(5), await stocked(5)];
    const order = await buy(first, 3);
    await delivered();
    await order.modify(`adjustOrderLines: ${order.units(1)}, addItems: [{productVariantId: ${second}, quantity: 1}]`);
    await expectLines(order, { granted: 3, cancelled: 2, total: 300, refund: 200 }, { granted: 1, total: 100 });
    await expectStock(first, { onHand: 5, committed: 1 });
    await expectStock(second, { onHand: 5, committed: 1 });
  },
  async "untracked variants and thresholds keep their meaning"() {
    await expectLines(await buy(await stocked(0, "trackInventory: FALSE")), { granted: 1, total: 100 });
    assert.equal(await race(await stocked(2, "useGlobalOutOfStockThreshold: false, outOfStockThreshold: 1"), 2), 1);
    assert.equal(await race(await stocked(0, "useGlobalOutOfStockThreshold: false, outOfStockThreshold: -1"), 2), 1);
  },
  async "recommendations follow the catalogue and the stock"() {
    const variant = await stocked(1);
    await until("the new variant", async () => (await recommended()).includes(variant));
    assert(!(await recommended()).includes(OVERSOLD));
    assert(!(await recommended(`placement: "similar", variantIds: [${variant}]`)).includes(variant));
    await updateVariant(variant, "enabled: false, price: 1250");
    await delivered();
    const { sku } = await souk.getSku({ skuId: variant });
    assert.deepEqual([sku.name, sku.state, sku.price.units, sku.price.nanos], ["Mug", SkuState.RETIRED, 12n, 5e8]);
    assert(!(await recommended()).includes(variant));
  },
  async "a rejected order is visible, blocks no other, and arrives after the repair"() {
    const variant = await stocked(0, "trackInventory: FALSE");
    await souk.deleteSku({ skuId: variant });
    const [rejected, next] = [await buy(variant), await buy(STAPLE)];
    await until("the next order", () => recorded(next).catch(() => false));
    await until("the failure", async () => (await outbox()).failures.length > 0);
    const [{ kind, subject, error }] = (await outbox()).failures;
    assert.deepEqual([kind, subject, error.includes("NOT_FOUND")], ["order", rejected.id, true]);
    await updateVariant(variant, "enabled: true");
    await expectLines(rejected, { granted: 1, total: 100 });
  },
  async "without Souk, a checkout sells or refuses as configured"() {
    const variant = await stocked(2);
    await whileFrozen(async () => {
      await buy(variant);
      await withSettings({ whenUnavailable: "refuse" }, async () => assert.match(await (await cart(variant)).checkOut(), /try again/));
      assert.deepEqual(await recommended(), []);
    });
    await expectStock(variant, { onHand: 2, committed: 1 });
  },
  async "the comparison finds a change in Souk alone, and a takeover repairs it"() {
    const order = await buy(STAPLE);
    await expectNoDifference();
    await souk.cancelHold({ holdId: (await recorded(order)).holdId });
    await expectDifferenceIn(order);
    await takeOver();
    await expectLines(order, { granted: 1, total: 100 });
  },
};

const kill = {
  async "the leading node is killed during a race"() {
    const variant = await stocked(3);
    const { storefront } = SoukPlugin.settings;
    let calls = 0;
    storefront.createHold = (...call) => {
      if (++calls === 3) process.kill(pids[0], "SIGKILL");
      return Client.prototype.createHold.apply(storefront, call);
    };
    assert.equal(await race(variant, 8), 3);
    assert.equal(calls, 8);
    await expectStock(variant, { onHand: 3, committed: 3 });
  },
  "the comparison finds nothing after the kill": expectNoDifference,
};

const removed = {
  async "without the plugin, the shop trades on its own stock"() {
    await (await buy(STAPLE, 2)).ship(2);
    assert.equal((await admin.query(`{ productVariant(id: ${STAPLE}) { stockOnHand } }`)).stockOnHand, 15);
  },
};

const again = {
  async "a second takeover catches up"() {
    await expectDifferenceIn((await database.query('SELECT code FROM "order" ORDER BY id DESC LIMIT 1')).rows[0]);
    await takeOver();
    await expectStock(STAPLE, { onHand: 15, committed: 4 });
  },
  "the comparison finds nothing at the end": expectNoDifference,
};

const { cases, mode, migrate = false } = {
  alone: { cases: alone, migrate: true },
  shadow: { cases: shadow, mode: "shadow", migrate: true },
  enforce: { cases: enforce, mode: "enforce" },
  kill: { cases: kill, mode: "enforce" },
  removed: { cases: removed },
  again: { cases: again, mode: "shadow" },
}[process.argv[2]];
const plugin = mode && SoukPlugin.init({
  storefront: new Client(NODES, { apiKey: STOREFRONT_KEY }),
  warehouse: new Client(NODES, { apiKey: WAREHOUSE_KEY }),
  locationId: "webshop",
  mode,
  timeoutMs: 30_000, // outlasts an election on a busy machine
});
await database.connect();
const app = await start(plugin ? [plugin] : [], { migrate });
for (const [name, run] of Object.entries(cases)) {
  await run().then(() => console.log(`ok - ${name}`), (error) => {
    console.log(`not ok - ${name}\n${error.stack.replace(/^/gm, "# ")}`);
    process.exitCode = 1;
  });
}
await app.close();
process.exit();
