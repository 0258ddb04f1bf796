// SPDX-License-Identifier: Apache-2.0
// Reserves a cart, then commits it: node checkout.js IP:PORT[,IP:PORT...] SKU QUANTITY
const { randomUUID } = require("node:crypto");
const path = require("node:path");
const { promisify } = require("node:util");
const grpc = require("@grpc/grpc-js");
const protoLoader = require("@grpc/proto-loader");
const serviceConfig = require("../service_config.json");

const TIMEOUT_MS = 10_000;

const { souk } = grpc.loadPackageDefinition(
  protoLoader.loadSync("souk/v1/hold.proto", {
    includeDirs: [path.join(__dirname, "../../../proto")],
    longs: String,
  }),
);

// gRPC retries with the same request, so its requestId makes each write apply once.
function write(client, method, fields) {
  const request = {
    requestId: randomUUID(),
    requestTime: { seconds: Math.floor(Date.now() / 1000) },
    ...fields,
  };
  return promisify(client[method]).call(client, request, { deadline: Date.now() + TIMEOUT_MS });
}

async function checkout(holds, skuId, quantity) {
  const { hold } = await write(holds, "createHold", { lines: [{ skuId, quantity }] });

  // Take the payment here. If it fails, call releaseHold or let the hold expire.

  await write(holds, "commitHold", { holdId: hold.holdId });
  return hold.holdId;
}

async function main([addresses, skuId, quantity]) {
  if (!/^\d+$/.test(quantity)) {
    console.error("usage: node checkout.js IP:PORT[,IP:PORT...] SKU QUANTITY");
    return 2;
  }
  const holds = new souk.v1.HoldService(`ipv4:${addresses}`, grpc.credentials.createInsecure(), {
    "grpc.service_config": JSON.stringify(serviceConfig),
  });
  try {
    console.log(`committed hold ${await checkout(holds, skuId, quantity)}`);
    return 0;
  } catch (error) {
    const reason = error.metadata?.get("souk-reason")[0] ?? grpc.status[error.code];
    console.error(`${reason}: ${error.details}`);
    return 1;
  } finally {
    holds.close();
  }
}

main(process.argv.slice(2)).then((code) => {
  process.exitCode = code;
});
