// SPDX-License-Identifier: Apache-2.0
import type { Client } from "souk-client";

export const OPTIONS = Symbol("SoukOptions");
export const LOG_CONTEXT = "Souk";

export interface SoukOptions {
  /** A client with the storefront role, for holds and recommendations. */
  storefront: Client;
  /** A client with the warehouse role, not bound to locations, for the catalogue, stock and orders. */
  warehouse: Client;
  /** The Souk location that stands for all of the shop's stock locations. It must exist. */
  locationId: string;
  /** In shadow mode, a checkout that Souk would refuse is logged and continues. */
  mode: "shadow" | "enforce";
  /** What an enforcing checkout does if Souk cannot decide. Default: "sell". */
  whenUnavailable?: "sell" | "refuse";
  /** The name of this shop in Souk's orders. Never change it. Default: "vendure". */
  source?: string;
  /** How long a checkout reserves its units. Default: 900. */
  holdSeconds?: number;
  /** How long a shopper's request waits for Souk. Default: 3,000. */
  timeoutMs?: number;
}

export type Settings = Required<SoukOptions>;

export function settingsOf(options: SoukOptions): Settings {
  const { whenUnavailable = "sell", source = "vendure", holdSeconds = 900, timeoutMs = 3000 } = options;
  if (!["shadow", "enforce"].includes(options.mode)) throw new TypeError('mode must be "shadow" or "enforce"');
  if (!["sell", "refuse"].includes(whenUnavailable)) throw new TypeError('whenUnavailable must be "sell" or "refuse"');
  if (![holdSeconds, timeoutMs].every((value) => Number.isInteger(value) && value > 0)) {
    throw new TypeError("holdSeconds and timeoutMs must be positive integers");
  }
  return { ...options, whenUnavailable, source, holdSeconds, timeoutMs };
}
