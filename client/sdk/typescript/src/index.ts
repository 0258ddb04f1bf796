// SPDX-License-Identifier: Apache-2.0
// Client for Souk. The messages and enums are in "souk-client/v1".
export type { CallOptions, StreamOptions } from "./core.js";
export { type ItemFailure, SoukError } from "./error.js";
export { Client } from "./gen/client.js";
export type { Reason } from "./gen/policy.js";
export type { ClientOptions, Tls } from "./nodes.js";
export type { Sender, SendResult } from "./sender.js";
export type { Stream } from "./stream.js";
