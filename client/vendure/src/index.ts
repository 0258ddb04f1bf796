// SPDX-License-Identifier: Apache-2.0
import { PluginCommonModule, VendurePlugin } from "@vendure/core";

import { AdminResolver, adminSchema, DumpController } from "./admin-api.js";
import { Catalog } from "./catalog.js";
import { Checkout } from "./checkout.js";
import { OPTIONS, type Settings, settingsOf, type SoukOptions } from "./options.js";
import { Orders } from "./orders.js";
import { Outbox, OutboxEntry } from "./outbox.js";
import { Relay } from "./relay.js";
import { ShopResolver, shopSchema } from "./shop-api.js";

export type { SoukOptions };

@VendurePlugin({
  compatibility: "~3.7.3",
  imports: [PluginCommonModule],
  entities: [OutboxEntry],
  providers: [{ provide: OPTIONS, useFactory: () => SoukPlugin.settings }, Catalog, Orders, Outbox, Relay],
  controllers: [DumpController],
  adminApiExtensions: { schema: adminSchema, resolvers: [AdminResolver] },
  shopApiExtensions: { schema: shopSchema, resolvers: [ShopResolver] },
  configuration(config) {
    if (!SoukPlugin.settings) throw new Error("add the plugin as SoukPlugin.init(options)");
    if (config.dbConnectionOptions.type !== "postgres") throw new Error("SoukPlugin needs PostgreSQL");
    // It comes last, so that a checkout that the shop itself refuses reserves nothing.
    config.orderOptions.process = [...config.orderOptions.process, new Checkout(SoukPlugin.settings)];
    return config;
  },
})
export class SoukPlugin {
  static settings?: Settings;

  static init(options: SoukOptions): typeof SoukPlugin {
    SoukPlugin.settings = settingsOf(options);
    return SoukPlugin;
  }
}
