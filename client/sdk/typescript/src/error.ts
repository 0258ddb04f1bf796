// SPDX-License-Identifier: Apache-2.0
// Errors of calls and of single items.
import { fromBinary, type Message } from "@bufbuild/protobuf";
import { anyUnpack } from "@bufbuild/protobuf/wkt";
import type { status as Code, StatusObject } from "@grpc/grpc-js";

import { BadRequestSchema, ErrorInfoSchema } from "./gen/google/rpc/error_details_pb.js";
import { StatusSchema } from "./gen/google/rpc/status_pb.js";
import { type Reason, REASON_OF_CODE, RETRY_REASONS, TRANSIENT_CODES } from "./gen/policy.js";
import type { ItemStatus } from "./gen/v1.js";

/** An item that was rejected. */
export interface ItemFailure {
  /** Its position in the batch, from 0. */
  index: number;
  code: Code;
  reason: Reason;
  message: string;
  field: string;
}

const BRAND = Symbol.for("souk.SoukError");

/** A failed call. Branch on `reason`. */
export class SoukError extends Error {
  override readonly name = "SoukError";
  readonly code: Code;
  readonly reason: Reason;
  /** Details by name, such as "lines[0].available". */
  metadata: Record<string, string> = {};
  /** What is wrong with each invalid field, by its path. */
  violations: Record<string, string> = {};
  /** How long the server asked to wait, or 0. */
  retryAfterMs = 0;
  /** The write may have been applied. Send `request` again to get its result. */
  outcomeUnknown = false;
  /** The request as it was sent, with its idempotency keys. */
  request?: Message;
  /** The rejected items. */
  failures: ItemFailure[] = [];
  /** With ITEMS_FAILED, the response that has the results of the other items. */
  response?: unknown;

  constructor(code: Code, message: string, reason: Reason = REASON_OF_CODE[code] ?? "INTERNAL") {
    super(`${reason}: ${message}`);
    this.code = code;
    this.reason = reason;
  }

  static {
    Object.defineProperty(this.prototype, BRAND, { value: true });
    // One program may load the package both as an ES module and as CommonJS.
    Object.defineProperty(this, Symbol.hasInstance, {
      value(this: unknown, other: unknown) {
        return this === SoukError ? BRAND in Object(other) : Function.prototype[Symbol.hasInstance].call(this, other);
      },
    });
  }

  /** Whether the same request may succeed later. */
  get retryable(): boolean {
    return transient(this) || this.retryAfterMs > 0 || [this, ...this.failures].some(retried);
  }

  /** Leaves out `request` and `response`, whose bigints JSON.stringify refuses. */
  toJSON(): object {
    return { ...this, message: this.message, retryable: this.retryable, request: undefined, response: undefined };
  }
}

function retried(failure: { reason: Reason }): boolean {
  return RETRY_REASONS.includes(failure.reason);
}

export function transient(error: SoukError): boolean {
  return TRANSIENT_CODES.includes(error.code);
}

export function fromGrpc(status: StatusObject): SoukError {
  const trailers = status.metadata.getMap();
  const error = new SoukError(status.code, status.details, trailers["souk-reason"] as Reason | undefined);
  error.retryAfterMs = Math.max(Number(trailers["grpc-retry-pushback-ms"]) || 0, 0);
  const encoded = trailers["grpc-status-details-bin"];
  for (const detail of encoded instanceof Buffer ? fromBinary(StatusSchema, encoded).details : []) {
    Object.assign(error.metadata, anyUnpack(detail, ErrorInfoSchema)?.metadata);
    for (const violation of anyUnpack(detail, BadRequestSchema)?.fieldViolations ?? []) {
      error.violations[violation.field] = violation.description;
    }
  }
  return error;
}

export function itemFailures(index: number, status: ItemStatus | undefined): ItemFailure[] {
  if (!status?.code) return [];
  const { code, reason, message, field } = status;
  return [{ index, code, reason: reason as Reason, message, field }];
}

/** Takes the code of an item that is worth retrying, if there is one. */
export function itemsFailed(failures: ItemFailure[], response: unknown): SoukError {
  const shown = failures.find(retried) ?? failures[0];
  const message = `${failures.length} failed; item ${shown.index}: ${shown.reason}: ${shown.message}`;
  return Object.assign(new SoukError(shown.code, message, "ITEMS_FAILED"), { failures, response });
}
