// SPDX-License-Identifier: Apache-2.0
// The samples of docs/sdk.md: node shop.js ADDRESS[,ADDRESS...]
import { Client, SoukError } from "souk-client";

async function checkout(addresses: string): Promise<Client> {
  const client = new Client(addresses);
  const actor = { case: "visitorId", value: "v-19" } as const;
  const picks = await client.recommend({ placement: "for-you", actor });
  const lines = [{ skuId: picks.items[0].skuId, quantity: 2n }];
  const { quoteToken } = await client.quotePrices({ lines, actor, forHold: true });
  const { hold } = await client.createHold({ lines, quoteToken });
  await client.commitHold({ holdId: hold?.holdId });
  console.log("committed", hold?.holdId);
  return client;
}

async function warehouse(client: Client): Promise<void> {
  const movements = [10n, -1n].map((value) =>
    ({ skuId: "MUG", locationId: "berlin", change: { case: "delta", value } }) as const);
  const sender = await client.streamStockUpdates({ sourceId: "wms-berlin" });
  await sender.send(movements.slice(Number(sender.position)));
  sender.close();

  for await (const level of client.listStockLevelsAll({ skuId: "MUG" })) {
    console.log(`${level.locationId} has ${level.available}`);
  }

  for await (const message of client.watchStock({ skuIds: ["MUG"] })) {
    if (message.resumeToken) {
      console.log("resume after", message.resumeToken);
      break;
    }
  }

  try {
    await client.createHold({ lines: [{ skuId: "MUG", quantity: 1000n }] });
  } catch (error) {
    if (!(error instanceof SoukError && error.reason === "INSUFFICIENT_STOCK")) throw error;
    console.log("only", error.metadata["lines[0].available"], "left");
  }
}

const client = await checkout(process.argv[2]);
await warehouse(client);
client.close();
