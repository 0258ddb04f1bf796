// SPDX-License-Identifier: Apache-2.0
import { create } from "@bufbuild/protobuf";
import { type Money, MoneySchema } from "souk-client/v1";

const NANOS = 1_000_000_000n;

export function sum(values: number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/** Vendure counts every currency in 10^-precision. Souk accepts only whole minor units, such as whole yen. */
export function toMoney(amount: number, currency: string, precision = 2): Money {
  const format = new Intl.NumberFormat("en", { style: "currency", currency }).resolvedOptions();
  const decimals = Math.min(format.maximumFractionDigits ?? precision, precision);
  const nanos = BigInt(Math.round(amount / 10 ** (precision - decimals))) * 10n ** BigInt(9 - decimals);
  return create(MoneySchema, { currency, units: nanos / NANOS, nanos: Number(nanos % NANOS) });
}

/** Splits an amount in proportion to the limits, without exceeding one or losing a unit to rounding. */
export function spread(amount: number, limits: number[]): number[] {
  let room = sum(limits);
  let left = Math.min(amount, room);
  return limits.map((limit) => {
    const share = limit === 0 ? 0 : Math.round(left * (limit / room));
    left -= share;
    room -= limit;
    return share;
  });
}
