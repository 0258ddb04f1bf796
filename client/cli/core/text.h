/* SPDX-License-Identifier: Apache-2.0 */
/* What people type and files hold, read strictly: a value is taken whole or refused. */
#ifndef SOUK_CLIENT_CLI_TEXT_H
#define SOUK_CLIENT_CLI_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/include/souk/common.h"
#include "shard/base/slice.h"

enum {
    TEXT_TIME_BYTES = 32,
    TEXT_MONEY_BYTES = 40,
    TEXT_SHOWN_BYTES = 64,
    TEXT_ADVICE_BYTES = 1024,
    TEXT_ALLOTTED_BYTES = 32,
    TEXT_LATITUDE_MAX = 90, /* degrees */
    TEXT_LONGITUDE_MAX = 180,
};

/* A whole number with an optional sign, within int64. */
bool text_number(const char *text, int64_t *out_number);
/* "15m", "1h30m", "90s", "500ms", "2d"; a bare number counts seconds. Above 0. */
bool text_duration_ms(const char *text, int64_t *out_ms);
/* "2.55", "-0.5", "12"; at most nine decimals. The currency is not touched. */
bool text_money(const char *text, struct souk_money *out_money);
/* Degrees, "52.5200066": times 10^7, within +-degrees_max; at most seven decimals. */
bool text_degrees(const char *text, int degrees_max, int32_t *out_e7);
/* "52.52,13.40": latitude and longitude. */
bool text_place(const char *text, int32_t *out_latitude_e7, int32_t *out_longitude_e7);
/* What a channel is allotted: units, "20", or a share of all, "12.5%", in 1/10,000; at most two
 * decimals. The other one is 0. */
bool text_allotted(const char *text, int64_t *out_units, uint32_t *out_share);
void text_show_allotted(int64_t units, uint32_t share, char out[TEXT_ALLOTTED_BYTES]);
/* "2010-12-01", "2010-12-01 08:26:00", "2010-12-01T08:26:00.5Z": UTC. */
bool text_time_ms(const char *text, int64_t *out_time_ms);

/* "2010-12-01T08:26:00Z", with milliseconds when there are some; "" for 0. */
void text_time_format(int64_t time_ms, char out[TEXT_TIME_BYTES]);
/* Multiplies an amount by 10^power. Returns false if the result is too large or needs more than nine decimals. */
bool text_money_shift(struct souk_money *money, int power);
/* "2.55"; at least two decimals, "" without a currency. */
void text_money_format(const struct souk_money *money, char out[TEXT_MONEY_BYTES]);

/* Any bytes, made fit for a message: what does not print is \xNN, what is long is cut. */
void text_show(const char *text, char out[TEXT_SHOWN_BYTES]);

/* A server's sentence with the commands of this program for the calls that it names. */
void text_advice(const char *message, char out[TEXT_ADVICE_BYTES]);

/* UTF-8 (RFC 3629) without control characters. */
bool text_clean(struct slice text);

/*
 * SKU[:QTY][@LOCATION], taken apart in place. A SKU id may itself hold ':'; only a last
 * part of digits is a quantity, so such an id is written with ":1" behind it. Here and in
 * text_split, a backslash before one of \ , @ : or a space makes it part of the id.
 */
struct text_line {
    const char *sku_id;
    const char *location_id; /* NULL when absent */
    int64_t quantity;        /* 1 when absent */
};
bool text_line_parse(char *text, struct text_line *out_line);

/* Whether `word` is in a list such as "red, green or blue" or "red,green". */
bool text_is_one_of(const char *word, const char *list);

/* As strsep, but passes over escaped separators and leaves the escapes in place. */
char *text_next(char **rest, char separator);

/* Splits at commas in place; false when an item is empty or there are more than max. */
bool text_split(char *text, const char **out_items, size_t max, size_t *out_count);

#endif
