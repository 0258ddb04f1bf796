/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SOUK_SHARD_BASE_CURRENCY_H
#define SOUK_SHARD_BASE_CURRENCY_H

/* The decimals of the currency's minor unit, by ISO 4217. `currency` has three letters. */
unsigned currency_decimals(const char *currency);

#endif
