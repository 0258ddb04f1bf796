/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The text of promotion codes. A single-use code is signed, so that none is stored until it is used:
 *
 *     PREFIX-XXXXX-XXXXX-XXXXX-XXXXX
 *
 * The 20 characters are Crockford's base 32 of 1 bit `tied`, 15 bits of the day, 44 of the serial number and
 * 40 of the signature, in that order.
 */
#ifndef SOUK_SHARD_PRICE_CODE_H
#define SOUK_SHARD_PRICE_CODE_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/base/slice.h"

enum {
    CODE_PREFIX_BYTES_MIN = 2,
    CODE_PREFIX_BYTES_MAX = 12,
    CODE_SHARED_BYTES_MIN = 3,
    CODE_SHARED_BYTES_MAX = 32,
    CODE_TEXT_BYTES = 40, /* of either kind, with a NUL */
    CODE_SERIAL_BITS = 44,
    CODE_SIGNATURE_BITS = 40,
    CODE_DAY_MAX = (1 << 15) - 1,
};

struct single_use_code {
    char prefix[CODE_PREFIX_BYTES_MAX + 1];
    bool tied;    /* to a customer, who is part of what is signed */
    uint32_t day; /* code_day; 0: it does not expire */
    uint64_t serial;
    uint64_t signature;
};

/* In capitals, without surrounding spaces. False: no imported code looks like this. */
bool code_normalize(struct slice text, char out[static CODE_TEXT_BYTES]);
/* Likewise. False: no shared code looks like this. */
bool code_shared_parse(struct slice text, char out[static CODE_TEXT_BYTES]);
/* Accepts any case, spaces and dashes anywhere, and O, I and L for 0 and 1. */
bool code_parse(struct slice text, struct single_use_code *out);
void code_format(const struct single_use_code *code, char out[static CODE_TEXT_BYTES]);

/* Stands for the first midnight UTC from this time on; above CODE_DAY_MAX after the year 2109. */
int64_t code_day(int64_t expire_ms);
/* 0: never. */
int64_t code_expire_ms(uint32_t day);
/* What its use is counted under; never 0. It leaves out the day, so that a trigger's code stays the same one
 * if its duration changes. `customer` is 0 unless it is tied. */
uint64_t code_id(const struct single_use_code *code, uint32_t customer);

#endif
